// Shared settings: those that all brokers must have alike, since whichever broker leads applies its own to the data of all.
// Each broker tells its own with its status. All of this runs on shard 0.
// See docs/design/health.md.
#pragma once

#include "broker/cluster/health/status_call.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace kontiki::broker {

// These entries of BrokerOptions::shared_flags also decide what a broker does.
inline constexpr std::string_view kSharedEndpoint = "bucket-endpoint";
inline constexpr std::string_view kSharedBackupPlace = "backup-to";
inline constexpr std::string_view kSharedBackupKeep = "backup-keep";
// The value of a flag that is not set.
inline constexpr std::string_view kSharedNone = "none";

// Another value of this setting has the majority of the brokers, or may have it with those that have not answered yet.
bool may_be_outvoted(ShardContext& first, std::string_view name);
// The metadata's leader makes the backups. If it has no place for them, the lowest running broker with a place does.
NodeId maker_of_backups(ShardContext& first);
// The largest number that a broker tells for this setting, or 0. It is unknown until each broker has told its settings.
std::optional<std::int32_t> largest_shared_number(ShardContext& first, std::string_view name);

// Raises the finding different_settings about its own broker. The Broker owns it.
class SettingsWatch {
 public:
  // Runs after each round of the StatusBoard.
  void look(ShardContext& first);

 private:
  // The last round has found these differences. One round alone may see a stored setting that is on its way.
  std::string last_found_;
};

}  // namespace kontiki::broker
