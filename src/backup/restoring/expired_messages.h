// ExpiredMessages: decides what a restore does with the messages of one topic that are older than its retention. The brokers
// would delete those right after the restore. A pure value that lives while the topic is planned.
#pragma once

#include "backup/files/backup_folder.h"
#include "backup/files/shared.h"

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace kontiki::backup {

struct RestoreOptions;

class ExpiredMessages {
 public:
  // `topic` is one of the manifest's, and outlives it.
  ExpiredMessages(const Manifest& manifest, SavedTopic& topic, std::int64_t now_ms);

  // It takes a saved message, or the last offset and the newest time of an object. A time below 0 never expires.
  void add(std::int32_t partition, std::int64_t offset, std::int64_t time_ms);

  // Turns the topic's retention off if its expired messages are to be kept. They are *needed* if they are all that the topic
  // has, or if a group has not read one. Without a choice in the options, needed ones add a sentence to `losses`, unless an
  // earlier run has begun the restore. The result is a notice, or empty.
  std::string settle(const RestoreOptions& options, bool is_continued, std::vector<std::string>& losses);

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

// Fails unless `losses` is empty.
Outcome<void> refuse_expiry_losses(const std::vector<std::string>& losses);

}  // namespace kontiki::backup
