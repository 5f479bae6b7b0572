// BackupWatch: starts the thread of the scheduled backups, tells it the broker's role, and turns its status into findings and
// metrics. So a backup that hangs is still reported as late. Owned by the Server, and used on shard 0.
//
// The thread cannot be stopped. This object, the broker and the network must therefore stay until the process ends.
#pragma once

#include "backup/scheduling/backup_schedule.h"
#include "env/clock.h"
#include "env/network.h"

#include <cstdint>
#include <mutex>
#include <optional>

namespace kontiki::broker {
class Broker;
}

namespace kontiki::server {

class BackupWatch {
 public:
  // `peers` is the network of the brokers.
  BackupWatch(const backup::BackupSchedule& schedule, broker::Broker& broker, env::Network& peers,
              const env::Clock& clock);

  // Call it once a second.
  void look();
  // None unless this broker makes the backups and knows a whole backup.
  std::optional<std::int64_t> age_ms() const { return age_ms_; }

 private:
  backup::BackupStatus exchange(const backup::BackupRole& role);

  const backup::BackupSchedule& schedule_;
  broker::Broker& broker_;
  const env::Clock& clock_;
  const std::int64_t started_us_;

  std::int64_t last_followed_us_;
  std::optional<std::int64_t> age_ms_;

  // It guards the two values that the thread shares.
  std::mutex mutex_;
  backup::BackupRole role_;
  backup::BackupStatus status_;
};

}  // namespace kontiki::server
