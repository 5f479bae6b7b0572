// BucketTopics: the topics that `kontiki restore --bucket` takes from the objects of a bucket. Owned by that command, whose
// thread it blocks. It only reads the bucket.
//
// Such a topic keeps its offsets. It gets its objects, and then the later records that the backup has. For all other steps of
// the restore it is a topic of the manifest without records.
#pragma once

#include "backup/contents/restored_offsets.h"
#include "backup/files/backup_reader.h"
#include "backup/files/shared.h"
#include "backup/restoring/bucket_listing.h"
#include "kafka_client/mirrors/filled_copy.h"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

namespace kontiki::backup {

class ExpiredMessages;
struct RestoreOptions;
struct RestorePlan;

class BucketTopics {
 public:
  // It lists the objects of the topics that the options choose, and enters into the manifest what it lacks of them.
  // The manifest still has the saved names, and is empty without a backup.
  static Outcome<std::unique_ptr<BucketTopics>> find(Io& io, Session& session, const RestoreOptions& options,
                                                     Manifest& manifest);
  explicit BucketTopics(bucket::Bucket bucket) : bucket_(std::move(bucket)) {}

  bool has(const SavedTopic& topic) const { return topic.id && topics_.contains(*topic.id); }
  // A step of the plan, for a topic that it has. It changes nothing in the cluster.
  Outcome<void> plan(Io& io, Session& session, const RestoreOptions& options, RestorePlan& plan,
                     SavedTopic& topic);
  // It creates and fills the topic, or continues that. The topic then takes writes, and has the loading settings.
  Outcome<void> load(Io& io, Session& session, const RestoreOptions& options, const RestorePlan& plan,
                     const SavedTopic& topic);

  // The messages that this run has written.
  std::size_t messages() const { return messages_; }
  // Whether an earlier run has written some.
  bool continues() const { return continues_; }
  // The objects of the planned topics, as in "3 objects of 1.5 MiB".
  std::string objects_text() const;
  void add_objects_json(json::object& into) const;

 private:
  struct Topic {
    StoredLogs logs;
    // These two are set by plan(). The tally is that of the backup's file, if it has records behind the objects.
    RecordTally later = {};
    kafka_client::CopyStage stage = kafka_client::CopyStage::kNone;

    std::int64_t objects_end(std::int32_t partition) const;
  };
  Outcome<void> check_whole(Io& io, const RestoreOptions& options, const Manifest& manifest,
                            const SavedTopic& topic) const;
  Outcome<void> plan_offsets(Io& io, RestorePlan& plan, SavedTopic& topic, ExpiredMessages& expired);

  bucket::Bucket bucket_;
  // They are found by their ids, which --as does not change.
  std::map<Uuid, Topic> topics_;
  std::size_t objects_ = 0;
  std::uint64_t bytes_ = 0;
  std::size_t messages_ = 0;
  bool continues_ = false;
};

// Messages are missing. That fails the restore, unless the user has accepted it with --skip-missing.
Outcome<void> tell_missing(Io& io, const RestoreOptions& options, const Failure& missing);

}  // namespace kontiki::backup
