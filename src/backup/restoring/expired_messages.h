// ExpiredMessages: decides what a restore does with the messages of one topic that are older than its retention. The brokers
// would delete those right after the restore. A pure value that lives while the topic is planned.
#pragma once

#include "backup/files/backup_folder.h"
#include "backup/files/shared.h"

#include <cstdint>
#include <map>
#include <string>

namespace kontiki::backup {

struct RestoreOptions;

class ExpiredMessages {
 public:
  // `topic` is one of the manifest's, and outlives it.
  ExpiredMessages(const Manifest& manifest, SavedTopic& topic, std::int64_t now_ms);

  // It takes a saved message, or the last offset and the newest time of an object. A time below 0 never expires.
  void add(std::int32_t partition, std::int64_t offset, std::int64_t time_ms);

  // Turns the topic's retention off if the options keep expired messages. Without a choice in the options, it fails if
  // retention would delete all messages of the topic, or one that a group has not read. The result is a notice, or empty.
  Outcome<std::string> settle(const RestoreOptions& options);

 private:
  struct Reader {
    std::string group;
    std::int64_t next_offset = 0;
  };

  SavedTopic& topic_;
  const std::int64_t now_ms_;
  const std::int64_t retention_ms_;
  // The group that is furthest behind in each partition, of those for which retention does not wait.
  std::map<std::int32_t, Reader> slowest_;

  bool has_expired_ = false;
  bool has_fresh_ = false;
  // It has not read an expired message. Invariant: it is empty unless has_expired_.
  std::string harmed_group_;
};

}  // namespace kontiki::backup
