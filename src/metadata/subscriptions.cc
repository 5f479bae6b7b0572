#include "metadata/subscriptions.h"

#include "metadata/cluster.h"
#include "metadata/queues.h"

namespace kontiki::metadata {

bool names_subscription(const Topic& topic, std::string_view group) {
  return is_subscription_name(group, topic.name) && !is_queue(topic.configs);
}

std::string letter_topic_of_group(const Cluster& cluster, std::string_view group) {
  const Configs& configs = cluster.configs_of_group(group);
  const auto stored = configs.find(std::string(kDeadLetterTopic));
  return stored == configs.end() ? "" : stored->second;
}

// Each declaration of a subscription stores the mode of its back-off, and no take does.
bool is_deleted_subscription(const Cluster& cluster, std::string_view topic, const std::string& group) {
  return is_subscription_name(group, topic) && cluster.is_deleted_group(group) &&
         cluster.configs_of_group(group).contains("share.release.backoff.mode") &&
         queue_named(cluster, topic) == nullptr;
}

}  // namespace kontiki::metadata
