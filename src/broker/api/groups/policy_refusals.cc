#include "broker/api/groups/policy_refusals.h"

#include "base/log.h"
#include "broker/shard/shard_context.h"

#include <bit>

namespace kontiki::broker {
namespace {

constexpr std::string_view kPolicySetting = "group.consumer.migration.policy";
constexpr std::uint64_t kFirstRefusalsLogged = 32;

bool is_logged_refusal(ShardContext& shard, kafka::ErrorCode error) {
  const std::uint64_t count = shard.metrics().errors[static_cast<std::int16_t>(error)];
  return count <= kFirstRefusalsLogged || std::has_single_bit(count);
}

}  // namespace

void log_refused_consumer(ShardContext& shard, std::string_view group, std::string_view reason) {
  using enum metadata::MigrationPolicy;
  const auto policy = shard.options().group_defaults.migration_policy;
  if (policy == kBidirectional || policy == kUpgrade) return;
  if (!is_logged_refusal(shard, kafka::ErrorCode::kGroupIdNotFound)) return;
  log(LogLevel::kWarning, "Refused a member with group.protocol=consumer in the group {:?}. {}", group,
      reason);
}

void log_refused_classic_member(ShardContext& shard, std::string_view group) {
  if (shard.options().group_defaults.migration_policy != metadata::MigrationPolicy::kDisabled) return;
  if (!is_logged_refusal(shard, kafka::ErrorCode::kInconsistentGroupProtocol)) return;
  log(LogLevel::kWarning,
      "Refused a classic member in the group {:?}: the other members use another protocol or assignor. If they use "
      "group.protocol=consumer, stop them all first, or change {}, which is disabled.",
      group, kPolicySetting);
}

}  // namespace kontiki::broker
