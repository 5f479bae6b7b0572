// TopicSaver: writes the records of one topic into a backup, in one round or in several, and keeps count of those that it
// could not read. Owned by the RecordSaver. It blocks the command's thread.
#pragma once

#include "backup/contents/saved_schemas.h"
#include "backup/files/backup_folder.h"
#include "backup/files/shared.h"
#include "backup/saving/backup_rounds.h"
#include "backup/saving/batch_census.h"
#include "backup/saving/carried_jobs.h"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::backup {

// The state that all savers of one backup share.
struct BackupJob {
  Session& session;
  std::FILE* err;
  BackupWriter& writer;
  std::vector<std::string> chosen;  // the topics of --topic; none means all
  std::int64_t wait_ms;             // for an open transaction or a redrive; 0 once one has taken longer
  Manifest manifest = {};
  SchemaMarks marks = {};    // of the saved records, if topics are chosen
  std::int64_t expired = 0;  // offsets that were deleted before they were read, and are no lack
  // With false, the messages that tiered topics have in their bucket are left out.
  bool saves_tiered = true;
  // It is the size of the objects whose messages are saved, or -1 if that is not known.
  std::int64_t tiered_bytes = 0;
};

class TopicSaver {
 public:
  // `place` is that of the topic in the manifest.
  TopicSaver(BackupJob& job, std::size_t place) : job_(job), place_(place) {}

  SavedTopic& topic() const { return job_.manifest.topics[place_]; }
  // The reading of the partition begins at `first`. Records below `owed_from` are about to expire. Both are 0 by default.
  void begin_at(std::int32_t partition, std::int64_t first, std::int64_t owed_from);
  // Before the first round, for a topic with a delivery.topic or with jobs that are set aside.
  Outcome<void> list_waiting();

  // Saves the records before `ends`, and returns the number of offsets that it has passed. `stable` has the last stable
  // offsets. Both have all partitions of the topic.
  Outcome<std::int64_t> save_round(const kafka_client::Offsets& ends, const kafka_client::Offsets& stable);
  // Whether the latest round came too late for a record that may have left a job, a letter or a newer value behind.
  bool has_missed() const { return has_missed_; }
  // Whether the rounds have passed the offset and found no record. Requires that the topic frees finished records.
  bool has_missed(std::int32_t partition, std::int64_t offset) const;
  // Right after the last round. It enters a lack if compaction may have removed the tombstone of a saved value unseen.
  Outcome<void> check_tombstones();
  // After the last round. It enters the lacks into the manifest.
  Outcome<void> finish();

 private:
  struct Partition {
    std::int64_t owed_from = 0;
    std::int64_t behind_transaction = 0;  // committed records, in the latest round
    SeenOffsets seen;
  };
  Outcome<std::int64_t> readable_end(std::int32_t partition, std::int64_t end);
  Outcome<void> save_ranges(const OffsetRanges& ranges);
  Outcome<void> write(std::string_view line);
  void enter_lacks();

  BackupJob& job_;
  const std::size_t place_;
  std::map<std::int32_t, Partition> partitions_;
  WaitingMessages waiting_;
  CarriedJobs carried_;
  CodecCount codecs_;
  kafka_client::LostOffsets lost_;
  std::int64_t deleted_ = 0;  // offsets that the backup owes
  bool has_missed_ = false;
  std::optional<std::int64_t> first_read_us_;
  // A round has missed a record when the reading had taken longer than the topic keeps its tombstones.
  bool has_outlasted_tombstones_ = false;
  bool has_file_ = false;
};

}  // namespace kontiki::backup
