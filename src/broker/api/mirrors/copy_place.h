// The first steps of the requests with which a puller writes to a partition of a copy.
#pragma once

#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"

namespace kontiki::broker {

inline Result<LogId, kafka::ErrorCode> copy_partition(const metadata::Cluster& cluster, const TopicId& id,
                                                      std::int32_t partition) {
  const metadata::Topic* topic = cluster.topic(id);
  if (topic == nullptr) return unexpected(kafka::ErrorCode::kUnknownTopicId);
  if (!topic->copy) return unexpected(kafka::ErrorCode::kPolicyViolation);
  const metadata::PartitionInfo* info = cluster.partition(topic->name, partition);
  if (info == nullptr) return unexpected(kafka::ErrorCode::kUnknownTopicOrPartition);
  return info->log_id;
}

// Null unless this broker leads the partition, and has applied its whole log.
inline PartitionHost* serving_host(ShardContext& shard, LogId partition) {
  PartitionHost* host = shard.is_stopped() ? nullptr : shard.host(partition);
  return host != nullptr && host->serves() ? host : nullptr;
}

}  // namespace kontiki::broker
