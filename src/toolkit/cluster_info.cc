#include "toolkit/cluster_info.h"

#include <fmt/format.h>

#include <algorithm>

namespace kontiki::toolkit {

const TopicInfo* ClusterInfo::topic(const std::string& name) const {
  const auto found = std::ranges::lower_bound(topics, name, {}, &TopicInfo::name);
  return found == topics.end() || found->name != name ? nullptr : &*found;
}

TopicInfo info_of(const kafka::MetadataResponse::Topic& topic) {
  TopicInfo info{topic.name.value_or(""), {}};
  if (!topic.topic_id.is_zero()) info.id = topic.topic_id;
  for (const auto& one : topic.partitions)
    info.partitions.push_back({one.partition_index,
                               one.error_code == kafka::ErrorCode::kLeaderNotAvailable ? -1 : one.leader_id,
                               one.replica_nodes, one.isr_nodes});
  return info;
}

ClusterInfo info_of(const kafka::MetadataResponse& cluster) {
  ClusterInfo info{cluster.cluster_id.value_or(""), cluster.controller_id, {}, {}};
  for (const auto& one : cluster.brokers)
    info.brokers.push_back(
        {one.node_id, env::Address{one.host, static_cast<std::uint16_t>(one.port)}.text()});
  for (const auto& topic : cluster.topics) info.topics.push_back(info_of(topic));
  return info;
}

TopicIds topic_ids_of(const ClusterInfo& cluster) {
  TopicIds ids;
  for (const TopicInfo& topic : cluster.topics)
    if (topic.id) ids[topic.name] = *topic.id;
  return ids;
}

std::vector<TopicPartition> partitions_in(const TopicInfo& topic) {
  std::vector<TopicPartition> all;
  for (const PartitionInfo& partition : topic.partitions) all.push_back({topic.name, partition.id});
  return all;
}

Outcome<std::vector<std::int32_t>> choose_partitions(const TopicInfo& topic,
                                                     std::vector<std::int32_t> wanted) {
  if (wanted.empty())
    for (const PartitionInfo& partition : topic.partitions) wanted.push_back(partition.id);
  std::sort(wanted.begin(), wanted.end());
  wanted.erase(std::unique(wanted.begin(), wanted.end()), wanted.end());
  if (wanted.empty() || wanted.back() < std::ssize(topic.partitions)) return wanted;
  return failed(ExitCode::kNotFound,
                fmt::format("topic '{}' has no partition {}; it has {}, from 0 to {}", topic.name,
                            wanted.back(), topic.partitions.size(), topic.partitions.size() - 1));
}

}  // namespace kontiki::toolkit
