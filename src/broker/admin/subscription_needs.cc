#include "broker/admin/subscription_needs.h"

#include "broker/shard/default_policy.h"
#include "metadata/queues.h"
#include "metadata/settings/topic_configs.h"
#include "metadata/settings/unfinished_restore.h"
#include "metadata/subscriptions.h"

#include <fmt/format.h>

#include <string_view>

namespace kontiki::broker {

AdminResult<void> check_needs_of_subscriptions(const metadata::Cluster& cluster, const metadata::Topic& topic,
                                               const metadata::Configs& after, CleanupPolicy default_policy) {
  // A restore gives the topic its saved settings, whatever they were.
  if (!metadata::has_subscriptions(cluster, topic) || metadata::has_loading_settings(topic.configs))
    return {};
  const auto is_compacted = [default_policy](const metadata::Configs& configs) {
    return cleanup_policy_of(configs, default_policy).contains("compact");
  };
  const auto keeps_unfinished = [](const metadata::Configs& configs) {
    return metadata::topic_config_value(configs, metadata::kKeepsUnfinished) == "true";
  };
  std::string_view harm;
  if (metadata::is_queue(after))
    harm = "A queue's settings would replace theirs";
  else if (is_compacted(after) && !is_compacted(topic.configs))
    harm = "Compaction would delete their unfinished events";
  else if (keeps_unfinished(topic.configs) && !keeps_unfinished(after))
    harm = "Without retention.unfinished=true, retention would delete their unfinished events";
  if (harm.empty()) return {};
  return refused(kafka::ErrorCode::kInvalidConfig,
                 fmt::format("The topic {0} has subscriptions. {1}. Use another topic, or first delete the "
                             "subscriptions with `kontiki group delete {0}.NAME`.",
                             topic.name, harm));
}

AdminResult<void> check_no_subscription_named(const metadata::Cluster& cluster, const std::string& name) {
  const metadata::Topic* topic = cluster.topic(metadata::topic_of_subscription(name));
  if (topic == nullptr || !metadata::has_subscription(cluster, *topic, name)) return {};
  return refused(
      kafka::ErrorCode::kInvalidConfig,
      fmt::format("A subscription uses the group {}, which the queue needs for its workers. Give the "
                  "queue another name.",
                  name));
}

AdminResult<void> check_defaults_for_subscriptions(const metadata::Cluster& cluster,
                                                   const metadata::Configs& set) {
  const auto policy = set.find("log.cleanup.policy");
  if (policy == set.end() || !policy->second.contains("compact")) return {};
  for (const auto& [name, topic] : cluster.topics())
    if (!topic.configs.contains("cleanup.policy") &&
        follows_broker_default(topic.configs, "cleanup.policy") &&
        metadata::has_subscriptions(cluster, topic))
      return refused(
          kafka::ErrorCode::kInvalidConfig,
          "A topic with subscriptions follows log.cleanup.policy, and compaction would delete their "
          "unfinished events. First set cleanup.policy=delete on each topic that has subscriptions.");
  return {};
}

}  // namespace kontiki::broker
