// The values that a broker and its scheduled backups exchange. The backups run on a thread of their own.
#pragma once

#include "bucket/address.h"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace kontiki::coro {
struct Loop;
}
namespace kontiki::kafka_client {
class Dialer;
}

namespace kontiki::backup {

struct BackupSchedule {
  // A folder or a bucket. Empty means that the broker makes no backups.
  std::string place = {};
  bucket::Access access = {};
  std::int64_t every_ms = 86'400'000;
  std::int32_t keep = 7;
  bool saves_tiered = true;
};

struct BackupRole {
  // It is empty while the broker is not ready.
  std::string cluster_id = {};
  bool is_leader = false;
  // This is about the first term of the metadata's era, or 0 in the first era. A copy of a data folder has its original's id.
  std::uint64_t era = 0;
  // The broker runs with --accept-old-copy.
  bool may_be_copy = false;
  // The largest --backup-keep of all brokers. So one broker's flag deletes no backup that the others would keep.
  // It is unknown until each broker has told its own.
  std::optional<std::int32_t> keep_min = {};
};

struct BackupStatus {
  struct Backup {
    std::string address;
    std::int64_t begun_ms = 0;
  };
  // Of the whole backups that the brokers of this cluster have made.
  std::optional<Backup> newest = {};
  // The broker has listed the backups since it became the leader, or has failed to.
  bool is_of_leader = false;
  // It is empty while nothing fails.
  std::string failure = {};
};

// The backups' thread calls these.
struct BackupHost {
  std::int32_t broker = 0;
  std::function<std::unique_ptr<kafka_client::Dialer>(const coro::Loop&)> make_dialer;
  std::function<BackupRole()> role;
  std::function<void(const BackupStatus&)> report;
};

}  // namespace kontiki::backup
