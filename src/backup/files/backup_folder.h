// The folder that `kontiki backup` writes and `kontiki restore` reads (docs/format/backup.md).
#pragma once

#include "backup/files/backup_parts.h"
#include "backup/files/shared.h"
#include "base/uuid.h"
#include "kafka/messages/schedules.h"
#include "kafka_client/access.h"
#include "kafka_client/offsets.h"
#include "kafka_client/settings.h"
#include "metadata/security/quotas.h"
#include "model/record_batch.h"

#include <cstdint>
#include <cstdio>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::backup {

using kafka_client::SettingValues;

// Describes the lines of a file of records, so that a restore notices damage.
struct RecordTally {
  std::int64_t count = 0;
  std::uint32_t crc = 0;

  void add(std::string_view line);  // without its line end
  friend bool operator==(const RecordTally&, const RecordTally&) = default;
};

struct SavedTopic {
  std::string name;
  std::int32_t partitions = 0;
  std::int32_t replication_factor = 0;
  SettingValues settings;
  SettingValues inherited;  // defaults of the old cluster that decide which records are kept
  RecordTally records;
  std::optional<Uuid> id = {};    // none in format 1, and for an old Kafka
  bool has_only_waiting = false;  // it has a delivery.topic, and no delivered or cancelled message was saved
  std::vector<Uuid> earlier_ids = {};   // of the topics from which mirrors had copied it
  std::vector<std::int64_t> ends = {};  // of its partitions; 0 or missing where one is not known
  OffsetRanges read = {};               // while a backup runs: the offsets whose records it has saved
  // Most of its records had this compression.
  Codec codec = Codec::kNone;
  // The queue has the rule, knows a batch, or has the record of a follower. Only Kontiki can take it.
  bool has_batches = false;
  // The earliest offsets of a tiered topic's partitions. An object may still have deleted records below them.
  std::vector<std::int64_t> starts = {};
  // It has jobs or letters with steps, or child jobs.
  bool has_steps = false;
  // While a backup runs: by partition, the steps of the jobs below this offset are saved.
  std::map<std::int32_t, std::int64_t> steps_read_below = {};

  // It is 0 if it is not known.
  std::int64_t start_of(std::int32_t partition) const;
  std::vector<TopicPartition> all_partitions() const;
  std::string value_of(std::string_view setting) const;  // its own or the inherited one; else empty
  // The limit of retention.ms or retention.bytes. -1 if that setting deletes none of the saved records.
  std::int64_t retention(std::string_view setting) const;
  // Whether brokers remove its records because they are finished, delivered or sent back.
  bool frees_finished() const;
};

struct SavedGroup {
  std::string name;
  bool is_share = false;
  SettingValues settings;
  kafka_client::GroupOffsets offsets;
};

// Something that a backup should have, and has not.
struct BackupLack {
  std::string kind;   // one of those in docs/reference/backups.md
  std::string topic;  // empty: it is not about one topic
  std::string message;

  friend bool operator==(const BackupLack&, const BackupLack&) = default;
};
json::array lacks_json(const std::vector<BackupLack>& lacks);

struct Manifest {
  std::vector<SavedTopic> topics;
  std::vector<SavedGroup> groups;
  std::vector<kafka_client::AccessRule> rules;
  std::vector<std::string> users;
  metadata::Quotas quotas = {};
  RecordTally unfinished = {};                  // the pages of unfinished_file.h
  std::vector<kafka::Schedule> schedules = {};  // each has its value
  RecordTally schemas = {};                     // the lines of saved_schemas.h

  RecordTally facts = {};        // the pages of facts_file.h
  bool has_job_details = false;  // a fact or a rank, which only Kontiki takes
  std::vector<BackupLack> lacks = {};
  // By topic id and partition: the messages below this offset were not saved, because objects had them.
  std::map<Uuid, std::map<std::int32_t, std::int64_t>> left_in_bucket = {};
  // The brokers have made it, and may delete it.
  bool is_scheduled = false;
  // Only the manifest of a compressed backup has them, once it is read.
  std::optional<PartCounts> parts = {};
  // A running backup sets it when it has saved a row of facts with `moved_by`.
  bool has_first_adds = false;
  // These are the pages of facts that are read before the unfinished jobs.
  RecordTally steps = {};

  std::size_t messages() const;
  // Keeps these topics, their schedules, and the groups that have offsets or their dead letters in them. Drops rules, users and quotas.
  void keep_only(const std::vector<std::string>& names);
};

void tell_lacks(std::FILE* err, const Manifest& manifest);
// A restore gives this mark to one topic until it has ended. The mark differs from backup to backup.
std::string restore_mark(const Manifest& manifest);

// The manifest is written last. A folder without one is an unfinished backup. `parts` is null if its files are plain.
std::string manifest_text(const Manifest& manifest, const PartCounts* parts);
// A failure names `path`.
Outcome<Manifest> parse_manifest(std::string_view text, const std::string& path);

Failure interruption();  // by SIGINT or SIGTERM

// The name is relative to the backup's folder.
std::string records_file(const std::string& topic);

}  // namespace kontiki::backup
