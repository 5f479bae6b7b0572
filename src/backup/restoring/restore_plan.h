// RestorePlan: what `kontiki restore` finds in the backup and in the cluster before it changes anything.
//
// A topic has the loading settings from its creation until its last step. A later run knows an interrupted restore by them.
// Schedules, rules and quotas come after that. So one topic has a mark from the end of the loading until the end of the restore.
#pragma once

#include "backup/contents/restored_offsets.h"
#include "backup/contents/saved_schemas.h"
#include "backup/files/backup_folder.h"
#include "backup/files/shared.h"
#include "backup/restoring/restored_ranks.h"
#include "metadata/settings/unfinished_restore.h"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace kontiki::backup {

class BucketTopics;
struct RestorePlan;

struct RestoreOptions {
  // One of these two may be empty.
  std::string place;
  std::string bucket;
  std::vector<std::string> topic_ids;
  bool skips_missing = false;
  bucket::Access access;
  std::vector<std::string> topics;      // empty: all
  std::int32_t replication_factor = 0;  // 0: as saved
  bool is_only_named = false;
  std::string new_name;
  bool merges = false;
  bool merges_again = false;
  bool is_dry_run = false;
  // At most one of these three is set.
  bool keeps_expired = false;
  bool keeps_needed = false;
  bool drops_expired = false;
  bool omits_schemas = false;
  bool json = false;
};

inline constexpr const char* kTimestampType = "message.timestamp.type";
inline constexpr const char* kAppendTime = "LogAppendTime";

using metadata::has_loading_settings;
using metadata::has_restore_mark;
using metadata::kRestoreMarkSetting;

// The loading settings, and the topic's compression.type and tiering, which apply to the records as they come.
// With `keeps_append_times`, the brokers mark the time of each batch as LogAppendTime.
NamedValues first_settings(const SavedTopic& topic, const RestorePlan& plan, bool keeps_append_times);

struct RestorePlan {
  const BackupReader& reader;
  Manifest manifest;  // with the options applied
  RestoredOffsets offsets;
  // It is null without --bucket.
  BucketTopics* bucket = nullptr;
  SettingValues defaults = {};             // of topics in this cluster
  std::set<std::string> deep_queues = {};  // the state of their jobs is too large for the memory
  // These topics have LogAppendTime, and the cluster can keep that.
  std::set<std::string> with_append_times = {};
  // These topics get the cluster's default number of replicas, and not the saved one.
  std::set<std::string> with_default_replicas = {};
  RestoredRanks ranks = {};
  std::size_t rules_of_copies = 0;  // that --as adds before the messages are loaded
  // Each sentence names a topic of which retention would delete needed messages. The user has to choose then.
  std::vector<std::string> expiry_losses = {};
  SchemaMarks schema_marks = {};  // of the records, if topics are chosen
  bool is_kontiki = false;        // the cluster; Kafka takes no facts, and cannot skip offsets
                                  // The work of an interrupted restore.
  std::map<std::string, OffsetRanges> begun = {};  // topics that exist, and their records
  std::set<std::string> finished =
      {};                   // those with their own settings; then all records and offsets are restored
  std::string marked = {};  // the topic with the mark, which counts as finished; or empty
  // These topics have lost the loading settings, so clients may be at work there.
  std::set<std::string> in_use = {};

  bool is_from_bucket(const SavedTopic& topic) const;
};

// kNotFound if the backup lacks a topic of --topic.
Outcome<void> check_chosen_topics(const RestoreOptions& options, const Manifest& manifest);

}  // namespace kontiki::backup
