// Changes of a topic's settings as clients ask for them, checked as Kafka checks them, as the command that
// will carry them out. Pure functions; values.
#pragma once

#include "broker/admin/admin_error.h"
#include "broker/shard/options.h"
#include "metadata/cluster.h"
#include "metadata/command.h"

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace kontiki::broker {

// By the numbers of the protocol.
inline constexpr std::int8_t kTopicResource = 2;
inline constexpr std::int8_t kBrokerResource = 4;
inline constexpr std::int8_t kGroupResource = 32;
enum class ConfigOperation : std::int8_t { kSet = 0, kDelete = 1, kAppend = 2, kSubtract = 3 };

struct ConfigChange {
  std::string name;
  std::optional<std::string> value;  // of kDelete: does not matter
  std::int8_t operation = 0;         // a ConfigOperation, if the client knows what it does

  bool is_deletion() const { return operation == static_cast<std::int8_t>(ConfigOperation::kDelete); }
  bool is_throttle() const { return name.ends_with(".replication.throttled.replicas"); }
};

// Changes what is named and leaves the rest. The topic's settings after it must be ones that may be set; what
// stands there already, and is not touched, is not judged.
AdminResult<metadata::SetTopicConfigs> plan_change(const metadata::Topic& topic,
                                                   std::span<const ConfigChange> changes,
                                                   CleanupPolicy default_policy);
// Likewise of a share group.
AdminResult<metadata::SetGroupConfigs> plan_group_change(const metadata::Cluster& cluster,
                                                         const BrokerOptions& own, const std::string& group,
                                                         std::span<const ConfigChange> changes);
// Likewise of the broker with this number, or of all brokers if `broker` is empty. `own`: this broker's options.
AdminResult<metadata::SetBrokerConfigs> plan_broker_change(const metadata::Cluster& cluster,
                                                           const BrokerOptions& own, std::string_view broker,
                                                           std::span<const ConfigChange> changes);
// The broker that a resource names by its number.
AdminResult<NodeId> broker_named(const metadata::Cluster& cluster, std::string_view name);

}  // namespace kontiki::broker
