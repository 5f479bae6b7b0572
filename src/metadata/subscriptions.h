// A subscription is the share group TOPIC.NAME of a topic that is no queue. Its NAME has no dot. Pure functions.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::metadata {

class Cluster;
struct Topic;

inline constexpr std::string_view kKeepsUnfinished = "retention.unfinished";
// The deletion of the topic's last share group removes this setting, and kKeepsUnfinished.
inline constexpr std::string_view kKeepsUnfinishedForNow = "retention.unfinished.temporary";

// A take that waits for events asks the leaders again after this time.
inline constexpr std::int64_t kSubscriberAsksMs = 1'000;
// A worker without locks has stopped if it has not asked for so long.
inline constexpr std::int64_t kSubscriberGoneMs = 3'000;

// The result is empty if the name has no dot.
inline std::string_view topic_of_subscription(std::string_view group) {
  const std::size_t dot = group.rfind('.');
  return dot == std::string_view::npos ? std::string_view() : group.substr(0, dot);
}

inline bool is_subscription_name(std::string_view group, std::string_view topic) {
  return group.size() > topic.size() + 1 && !topic.empty() && topic_of_subscription(group) == topic;
}

// The group need not exist.
bool names_subscription(const Topic& topic, std::string_view group);
// The groups of the topic's ordered subscriptions. A queue has none.
std::vector<std::string> ordered_subscriptions(const Cluster& cluster, const Topic& topic);
bool has_ordered_subscription(const Cluster& cluster, const Topic& topic);
// The result is empty if the group keeps no dead letters.
std::string letter_topic_of_group(const Cluster& cluster, std::string_view group);
// The group was declared as a subscription of this topic, and reads it.
bool has_subscription(const Cluster& cluster, const Topic& topic, const std::string& group);
bool has_subscriptions(const Cluster& cluster, const Topic& topic);
// A group that only its takes have made does not count, because a further take may make it again.
bool is_deleted_subscription(const Cluster& cluster, std::string_view topic, const std::string& group);

}  // namespace kontiki::metadata
