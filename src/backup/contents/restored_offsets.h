// RestoredOffsets: where the records of a backup lie after a restore, and what becomes of the dead letters that name them.
// A restored partition has a gap up to its base, and then its records in a row.
// Pure; owned by one `kontiki restore`.
//
// It takes 16 bytes for each gap in the saved offsets, and a map entry for each letter that has no topic id.
#pragma once

#include "backup/files/backup_folder.h"
#include "backup/files/shared.h"
#include "kafka/dead_letter.h"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::backup {

// None unless the record is the dead letter of a share group.
std::optional<kafka::DeadLetter> share_letter_in(const RecordView& record);

class RestoredOffsets {
 public:
  explicit RestoredOffsets(const std::vector<SavedTopic>& topics);

  // In place of add(), for a partition whose records stay at their offsets.
  void keep(const TopicPartition& partition, std::int64_t first, std::int64_t end);
  // Takes every saved record once, each partition in order.
  void add(const RecordView& record);
  // Whether letters point into the topic that only timestamps can tie to it. Then date() takes all its records after add().
  bool needs_dates(const std::string& topic) const;
  void date(const RecordView& record);

  // Between add() and avoid_old_offsets(). The holes between the records stay, as gaps, and count as records from then on.
  // It returns false, and changes nothing, if a partition cannot have so many gaps.
  bool keep_holes(const TopicPartition& partition);
  // The size of the kept hole that ends at this offset, or 0.
  std::int64_t hole_before(const TopicPartition& partition, std::int64_t offset) const;

  // After add(), for a cluster that can skip offsets. It chooses the bases, which are 0 otherwise. Records with consecutive
  // offsets keep them. Other jobs move above all old offsets, and other messages move up to the last one.
  void avoid_old_offsets(const Manifest& manifest);

  std::int64_t base(const TopicPartition& partition) const { return partition_at(partition).base; }
  std::int64_t count(const TopicPartition& partition) const;  // of the records
  std::int64_t end(const TopicPartition& partition) const { return base(partition) + count(partition); }
  // Behind all restored offsets, and all offsets that the backup has seen in the old cluster.
  std::int64_t used_end(const TopicPartition& partition) const;
  // The place of the first saved record from the offset on, or end().
  std::int64_t translate(const TopicPartition& partition, std::int64_t offset) const;
  // The rising parts of these saved offsets at which the backup has no record.
  std::vector<OffsetRange> without_records(const TopicPartition& partition, OffsetRange saved) const;

  // Makes a letter of a share group name the restored record, and leaves other records alone. A letter that only points to a
  // record that is not restored gets no id of a restored topic, so no redrive takes another record for it; the result is
  // false then. `ids` are those of the new cluster. The record is valid until the next call.
  bool translate_letter(RecordView& record, const TopicIds& ids);

 private:
  struct Run {  // of records in a row
    std::int64_t saved;
    std::int64_t restored;  // counted from the base
  };
  struct Partition {
    std::vector<Run> runs;
    std::int64_t count = 0;
    std::int64_t base = 0;
    std::int64_t saved_end = 0;
    std::map<std::int64_t, std::int64_t> timestamps;  // by offset
    // This has the size of each kept hole, by its end.
    std::map<std::int64_t, std::int64_t> holes;
  };
  struct Topic {
    std::optional<Uuid> id;
    std::map<std::int32_t, Partition> partitions;
    bool needs_dates = false;
    std::vector<Uuid> earlier_ids;
  };
  const Partition& partition_at(const TopicPartition& partition) const;
  bool has_original(const kafka::DeadLetter& letter, std::int64_t letter_ms) const;

  std::map<std::string, Topic, std::less<>> topics_;
  std::string offset_text_;
  std::string id_text_;
};

}  // namespace kontiki::backup
