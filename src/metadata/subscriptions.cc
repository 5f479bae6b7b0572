#include "metadata/subscriptions.h"

#include "metadata/cluster.h"
#include "metadata/queues.h"
#include "metadata/settings/group_configs.h"

#include <algorithm>

namespace kontiki::metadata {
namespace {

// Each declaration of a subscription stores the mode of its back-off, and no take does.
bool was_declared(const Cluster& cluster, const std::string& group) {
  return cluster.configs_of_group(group).contains("share.release.backoff.mode");
}

bool is_ordered_subscription(const Cluster& cluster, const Topic& topic, const std::string& group) {
  const Configs& configs = cluster.configs_of_group(group);
  const auto ordered = configs.find(std::string(kShareOrdered));
  return ordered != configs.end() && ordered->second == "true" && names_subscription(topic, group);
}

}  // namespace

std::vector<std::string> ordered_subscriptions(const Cluster& cluster, const Topic& topic) {
  std::vector<std::string> groups;
  for (const auto& [group, subscription] : cluster.subscriptions_of(topic.id))
    if (is_ordered_subscription(cluster, topic, group)) groups.push_back(group);
  return groups;
}

bool has_ordered_subscription(const Cluster& cluster, const Topic& topic) {
  return std::ranges::any_of(cluster.subscriptions_of(topic.id), [&](const auto& one) {
    return is_ordered_subscription(cluster, topic, one.first);
  });
}

bool names_subscription(const Topic& topic, std::string_view group) {
  return is_subscription_name(group, topic.name) && !is_queue(topic.configs);
}

std::string letter_topic_of_group(const Cluster& cluster, std::string_view group) {
  const Configs& configs = cluster.configs_of_group(group);
  const auto stored = configs.find(std::string(kDeadLetterTopic));
  return stored == configs.end() ? "" : stored->second;
}

bool has_subscription(const Cluster& cluster, const Topic& topic, const std::string& group) {
  return names_subscription(topic, group) && cluster.subscriptions_of(topic.id).contains(group) &&
         was_declared(cluster, group);
}

bool has_subscriptions(const Cluster& cluster, const Topic& topic) {
  return std::ranges::any_of(cluster.subscriptions_of(topic.id),
                             [&](const auto& hold) { return has_subscription(cluster, topic, hold.first); });
}

bool is_deleted_subscription(const Cluster& cluster, std::string_view topic, const std::string& group) {
  return is_subscription_name(group, topic) && cluster.is_deleted_group(group) &&
         was_declared(cluster, group) && queue_named(cluster, topic) == nullptr;
}

}  // namespace kontiki::metadata
