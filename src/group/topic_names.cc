#include "group/topic_names.h"

namespace kontiki::group {

Partitions by_id(const NamedPartitions& partitions, const TopicDirectory& topics) {
  Partitions found;
  for (const auto& [name, numbers] : partitions)
    if (const auto topic = topics.find(name)) found.emplace(topic->id, numbers);
  return found;
}

NamedPartitions by_name(const Partitions& partitions, const Topics& subscribed,
                        const TopicDirectory& topics) {
  NamedPartitions found;
  for (const std::string& name : subscribed) {
    const auto topic = topics.find(name);
    const auto numbers = topic ? partitions.find(topic->id) : partitions.end();
    if (numbers != partitions.end()) found.emplace(name, numbers->second);
  }
  return found;
}

}  // namespace kontiki::group
