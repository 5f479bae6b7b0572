#include "broker/shard/default_policy.h"

#include "metadata/queues.h"
#include "metadata/result_topics.h"
#include "metadata/settings/topic_configs.h"
#include "metadata/tiering.h"

namespace kontiki::broker {

std::string_view cleanup_policy_text(CleanupPolicy policy) {
  switch (policy) {
    case CleanupPolicy::kDelete:
      return "delete";
    case CleanupPolicy::kCompact:
      return "compact";
    case CleanupPolicy::kCompactAndDelete:
      return "compact,delete";
    case CleanupPolicy::kNone:
      break;
  }
  return "";
}

CleanupPolicy cleanup_policy_named(std::string_view list) {
  const bool deletes = list.contains("delete");
  if (list.contains("compact")) return deletes ? CleanupPolicy::kCompactAndDelete : CleanupPolicy::kCompact;
  return deletes ? CleanupPolicy::kDelete : CleanupPolicy::kNone;
}

bool follows_broker_default(const metadata::Configs& configs, std::string_view name) {
  if (name == "message.timestamp.type") return !metadata::takes_results(configs);
  if (name != "cleanup.policy") return true;
  const bool has_work = metadata::is_queue(configs) || metadata::takes_results(configs) ||
                        metadata::topic_config_value(configs, metadata::kTakesDeadLetters) == "true" ||
                        !metadata::topic_config_value(configs, metadata::kDeliveryTopic).empty();
  return !has_work && !metadata::is_tiered(configs);
}

std::string_view inherited_cleanup_policy(const metadata::Configs& configs, CleanupPolicy of_broker) {
  return cleanup_policy_text(follows_broker_default(configs, "cleanup.policy") ? of_broker
                                                                               : CleanupPolicy::kDelete);
}

std::string_view cleanup_policy_of(const metadata::Configs& configs, CleanupPolicy of_broker) {
  const auto own = configs.find("cleanup.policy");
  return own == configs.end() ? inherited_cleanup_policy(configs, of_broker) : std::string_view(own->second);
}

}  // namespace kontiki::broker
