// DescribeQuorum (API key 55): how far the brokers are with the metadata, by the name that Kafka has for the
// log of the metadata. Any broker takes it and asks the leader.

#include "kafka/messages/describe_quorum.h"

#include "broker/api/handlers.h"
#include "broker/cluster/cluster_node.h"
#include "broker/cluster/cluster_view.h"
#include "broker/cluster/quorum_call.h"
#include "broker/shard/shard_context.h"
#include "metadata/names.h"

#include <utility>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using DescribeQuorumResponse = kafka::DescribeQuorumResponse;

// Kafka counts the offset after the last record; the first index is 1, so index n ends at offset n.
std::int64_t end_of(Index index) {
  return static_cast<std::int64_t>(index.value);
}

std::vector<DescribeQuorumResponse::ReplicaState> replicas(const metadata::Cluster& cluster,
                                                           const QuorumState& state,
                                                           const std::vector<QuorumState::Member>& members) {
  std::vector<DescribeQuorumResponse::ReplicaState> all;
  for (const auto& member : members) {
    if (member.node == kNoNode) continue;
    DescribeQuorumResponse::ReplicaState& replica = all.emplace_back();
    replica.replica_id = member.node.value;
    replica.log_end_offset = end_of(member.held);
    if (const auto* node = cluster.node(member.node)) replica.replica_directory_id = node->incarnation;
    if (member.alive) replica.last_fetch_timestamp = state.wall_ms;
    if (member.alive && member.held >= state.committed) replica.last_caught_up_timestamp = state.wall_ms;
  }
  return all;
}

DescribeQuorumResponse::Partition described(const metadata::Cluster& cluster, const QuorumState& state) {
  DescribeQuorumResponse::Partition partition;
  partition.error_message.reset();
  partition.leader_id = state.leader.value;
  partition.leader_epoch = leader_epoch_of(state.term);
  partition.high_watermark = end_of(state.committed);
  partition.current_voters = replicas(cluster, state, state.voters);
  partition.observers = replicas(cluster, state, state.observers);
  return partition;
}

void add_nodes(const metadata::Cluster& cluster, const QuorumState& state, DescribeQuorumResponse& response) {
  for (const auto& voter : state.voters)
    if (const auto* node = cluster.node(voter.node)) {
      auto& shown = response.nodes.emplace_back();
      shown.node_id = node->id.value;
      shown.listeners.push_back({"KAFKA", node->host, node->port});
      if (node->external) shown.listeners.push_back({"EXTERNAL", node->external->host, node->external->port});
    }
}

DescribeQuorumResponse answer(const ShardContext& shard, const kafka::DescribeQuorumRequest& request,
                              const std::optional<QuorumState>& state) {
  DescribeQuorumResponse response;
  response.error_message.reset();
  for (const auto& topic : request.topics) {
    auto& to = response.topics.emplace_back();
    to.topic_name = topic.topic_name;
    for (const auto& wanted : topic.partitions) {
      DescribeQuorumResponse::Partition partition;
      if (topic.topic_name != metadata::kMetadataTopic || wanted.partition_index != 0) {
        partition.error_code = ErrorCode::kUnknownTopicOrPartition;
        partition.error_message = "Only partition 0 of __cluster_metadata can be asked for.";
      } else if (!state) {
        partition.error_code = ErrorCode::kNotLeaderOrFollower;
        partition.error_message = "The leader of the metadata cannot be reached.";
        partition.leader_id = kNoNode.value;
      } else {
        partition = described(shard.cluster(), *state);
      }
      partition.partition_index = wanted.partition_index;
      to.partitions.push_back(std::move(partition));
    }
  }
  if (state) add_nodes(shard.cluster(), *state, response);
  return response;
}

}  // namespace

void handle(const RequestContext& context, kafka::DescribeQuorumRequest request,
            Respond<DescribeQuorumResponse> respond) {
  context.shard.to_shard(0, [home = context.shard.number(), request = std::move(request),
                             respond = std::move(respond)](ShardContext& at) mutable {
    ask_quorum(at, [&at, home, request = std::move(request),
                    respond = std::move(respond)](std::optional<QuorumState> state) mutable {
      at.to_shard(home, [request = std::move(request), respond = std::move(respond),
                         state = std::move(state)](ShardContext& shard) mutable {
        const DescribeQuorumResponse response = answer(shard, request, state);
        for (const auto& topic : response.topics)
          for (const auto& partition : topic.partitions) shard.count_error(partition.error_code);
        respond(response);
      });
    });
  });
}

}  // namespace kontiki::broker
