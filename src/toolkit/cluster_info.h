// The brokers and topics of a cluster, as the commands show them. Values.
#pragma once

#include "base/uuid.h"
#include "kafka_client/client.h"
#include "kafka_client/network_dialer.h"
#include "toolkit/shared.h"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::toolkit {

using kafka_client::BrokerInfo;
using kafka_client::TopicPartition;

struct PartitionInfo {
  std::int32_t id = 0;
  std::int32_t leader = -1;  // -1: none at the moment
  std::vector<std::int32_t> replicas;
  std::vector<std::int32_t> in_sync;
};

struct TopicInfo {
  std::string name;
  std::vector<PartitionInfo> partitions;  // by id
  std::optional<Uuid> id = {};            // none from librdkafka, and from Kafka before 2.8
  std::size_t replication_factor() const {
    return partitions.empty() ? 0 : partitions.front().replicas.size();
  }
};

// Returns `wanted` sorted and without repeats, or all partitions if it is empty. kNotFound if the topic lacks one.
Outcome<std::vector<std::int32_t>> choose_partitions(const TopicInfo& topic,
                                                     std::vector<std::int32_t> wanted);

struct ClusterInfo {
  std::string cluster_id;
  std::int32_t controller = -1;
  std::vector<BrokerInfo> brokers;  // by id
  std::vector<TopicInfo> topics;    // by name

  const TopicInfo* topic(const std::string& name) const;  // null: there is none
};

TopicInfo info_of(const kafka::MetadataResponse::Topic& topic);
ClusterInfo info_of(const kafka::MetadataResponse& cluster);
using TopicIds = std::map<std::string, Uuid>;
TopicIds topic_ids_of(const ClusterInfo& cluster);
std::vector<TopicPartition> partitions_in(const TopicInfo& topic);

}  // namespace kontiki::toolkit
