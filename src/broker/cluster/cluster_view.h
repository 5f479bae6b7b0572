// ClusterView: the brokers and leaders at one moment, as this broker reports them to clients. Pure functions
// of a shard's copy of the metadata, its leader table and the nodes that answer. Lives during one call of a
// handler: it refers to the shard's state.
#pragma once

#include "kafka/error.h"
#include "kafka/messages/metadata.h"
#include "metadata/cluster.h"
#include "multiraft/leadership/leader_table.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace kontiki::broker {

class ShardContext;

struct ClusterView {
  const metadata::Cluster& cluster;
  const multiraft::LeaderTable& leaders;
  std::span<const NodeId> alive;  // sorted
  NodeId self;
  NodeId metadata_leader = kNoNode;
  std::span<const NodeId> voters = {};  // on the metadata, whether they answer or not
  std::function<bool(NodeId)> is_disk_full = [](NodeId) { return false; };

  bool is_alive(NodeId node) const;
  // Neither a majority of those that vote on the metadata answers nor one of all brokers: this one does not
  // hear of what the others decide meanwhile.
  bool is_cut_off() const;
  // What clients may connect to, by id: those registered that answer; all of them if this broker is cut off,
  // since a client forgets those that are not named, and would know of nobody else to ask.
  std::vector<const metadata::Node*> brokers() const;
  // Where clients send administrative requests. Any broker takes them, so this is never "none": the leader of
  // the metadata log if it answers, else this broker.
  NodeId controller() const;
  // Null until the cluster has one.
  std::optional<std::string> cluster_id() const;
  // Whether clients can be told a leader of every one of the groups.
  bool is_led(LogId log_id) const;
  bool is_led(const metadata::Topic& topic) const;
  // Whether the group's leader could hand its lead to this broker at once.
  bool keeps_up(LogId log_id, NodeId node) const;

  kafka::MetadataResponse::Topic describe(const metadata::Topic& topic) const;
  kafka::MetadataResponse::Partition describe(std::int32_t number, const metadata::PartitionInfo& info) const;
};

ClusterView view_of(const ShardContext& shard);

// Adds where a client reaches a leader that it was told of, as Produce and Fetch say it, unless that is there
// already.
template <class Endpoint>
void name_leader(const metadata::Cluster& cluster, metadata::Listener listener, std::int32_t leader,
                 std::vector<Endpoint>& endpoints) {
  const metadata::Node* node = cluster.node(NodeId(leader));
  const auto is_it = [leader](const Endpoint& one) { return one.node_id == leader; };
  if (node == nullptr || std::ranges::any_of(endpoints, is_it)) return;
  const auto [host, port] = node->endpoint(listener);
  endpoints.push_back({leader, host, port, node->rack.empty() ? std::nullopt : std::optional(node->rack)});
}

// What a client may do, as bits by Kafka's numbers of the operations: everything that exists for that kind of
// resource. Who may not do all of it is told less: permissions.h.
inline constexpr std::int32_t kTopicOperations = 0b1101'1111'1000;
inline constexpr std::int32_t kClusterOperations = 0b1'1111'1010'0000;

}  // namespace kontiki::broker
