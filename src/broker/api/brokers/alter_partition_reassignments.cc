// AlterPartitionReassignments (API key 45): new target replicas for partitions, or null to cancel a
// reassignment. Any broker takes it. Answered when the target is in the metadata; ListPartitionReassignments
// and Metadata show when it is reached.

#include "kafka/messages/alter_partition_reassignments.h"

#include "base/limits.h"
#include "base/log.h"
#include "broker/admin/admin_error.h"
#include "broker/admin/admin_timeout.h"
#include "broker/api/handlers.h"
#include "broker/api/pending_response.h"
#include "metadata/placement/growth.h"
#include "metadata/settings/notes.h"
#include "metadata/settings/topic_configs.h"

#include <fmt/format.h>

#include <map>
#include <memory>
#include <set>
#include <string_view>
#include <utility>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using WantedReassignment = kafka::AlterPartitionReassignmentsRequest::Partition;
using Answered = kafka::AlterPartitionReassignmentsResponse::Partition;

using PendingReassignments = PendingResponse<kafka::AlterPartitionReassignmentsResponse>::Shared;

// In Kafka's words; kInvalidReplicaAssignment covers all that a list can be wrong in.
AdminError explain_assignment(metadata::Error error) {
  if (error == metadata::Error::kInvalidAssignment)
    return {ErrorCode::kInvalidReplicaAssignment, "The replicas must be one to " +
                                                      std::to_string(limits::kReplicasMax) +
                                                      " different brokers that are registered."};
  if (error == metadata::Error::kUnknownTopic)
    return {ErrorCode::kUnknownTopicOrPartition, "There is no such partition."};
  return explain(error, ClusterLimit::kMovingReplicas);
}

AdminResult<metadata::ReassignPartition> plan(const metadata::Cluster& cluster, const std::string& topic_name,
                                              const WantedReassignment& wanted, bool may_change_factor) {
  const metadata::Topic* topic = cluster.topic(topic_name);
  if (topic == nullptr) return unexpected(explain_assignment(metadata::Error::kUnknownTopic));
  metadata::ReassignPartition command{.id = topic->id, .partition = wanted.partition_index, .target = {}};
  // To the metadata an empty list is no list.
  if (wanted.replicas && wanted.replicas->empty())
    return unexpected(explain_assignment(metadata::Error::kInvalidAssignment));
  for (const std::int32_t node : wanted.replicas.value_or(std::vector<std::int32_t>()))
    command.target.emplace_back(node);
  if (const auto error = cluster.check(command); error != metadata::Error::kNone)
    return unexpected(explain_assignment(error));
  const metadata::PartitionInfo& info = topic->partitions[static_cast<std::size_t>(wanted.partition_index)];
  const metadata::Replicas& next = command.target.empty() ? info.reassignment->before : command.target;
  const std::size_t factor = info.reassignment ? info.reassignment->target.size() : info.replicas.size();
  if (!may_change_factor && !command.target.empty() && next.size() != factor)
    return refused(
        ErrorCode::kInvalidReplicationFactor,
        fmt::format(
            "The partition has {} replicas and would have {}. The request forbids a change of the replication factor.",
            factor, next.size()));
  if (auto message = metadata::check_replica_configs(topic->configs, next.size()))
    return refused(ErrorCode::kInvalidReplicaAssignment, std::move(*message));
  return command;
}

void reassign(const PendingReassignments& run, std::size_t topic, std::size_t partition,
              metadata::ReassignPartition command, std::int64_t timeout_us) {
  run->add_part();
  run->shard.submit(std::move(command), timeout_us, [run, topic, partition](const SubmitResult& result) {
    const AdminError error = result ? explain_assignment(result->error) : explain(result.error());
    if (error.code != ErrorCode::kNone) fail(run->response.responses[topic].partitions[partition], error);
    run->part_done();
  });
}

// `cluster spread` pins nothing. So if it lowers the number of replicas, the topic has to note that choice.
void note_fewer_replicas(const PendingReassignments& run, const metadata::ReassignPartition& move,
                         std::set<TopicId>& noted, std::int64_t timeout_us) {
  const metadata::Cluster& cluster = run->shard.cluster();
  const metadata::PartitionInfo& info = *cluster.partition(cluster.topic(move.id)->name, move.partition);
  if (move.target.empty() || move.target.size() >= info.target().size()) return;
  if (!metadata::needs_note_of_choice(cluster, move.target.size()) || !noted.insert(move.id).second) return;
  run->add_part();
  metadata::SetTopicConfigs note{.id = move.id, .set = {}, .remove = {}};
  note.set.emplace(metadata::kChosenReplicasNote, "true");
  run->shard.submit(std::move(note), timeout_us, [run](const SubmitResult& result) {
    if (const AdminError error = explain(result); error.code != ErrorCode::kNone) fail(run->response, error);
    run->part_done();
  });
}

void mark_drained(const PendingReassignments& run, const std::vector<std::int32_t>& brokers, bool is_drained,
                  std::int64_t timeout_us) {
  for (const std::int32_t id : std::set(brokers.begin(), brokers.end())) {
    if (run->shard.cluster().node(NodeId(id)) == nullptr) {
      run->response.error_code = ErrorCode::kBrokerIdNotRegistered;
      run->response.error_message = fmt::format("There is no broker {}.", id);
      continue;
    }
    if (run->shard.cluster().is_drained(NodeId(id)) == is_drained) continue;
    run->add_part();
    const metadata::MarkBroker command{NodeId(id), metadata::MarkBroker::Mark::kDrained, is_drained};
    run->shard.submit(command, timeout_us, [run, id, is_drained](const SubmitResult& result) {
      if (const AdminError error = explain(result); error.code != ErrorCode::kNone)
        fail(run->response, error);
      else
        log(LogLevel::kInfo, "Broker {} {}.", id,
            is_drained ? "is drained: it gets no more replicas" : "gets replicas again");
      run->part_done();
    });
  }
}

}  // namespace

void handle(const RequestContext& context, kafka::AlterPartitionReassignmentsRequest request,
            Respond<kafka::AlterPartitionReassignmentsResponse> respond) {
  ShardContext& shard = context.shard;
  const auto timeout_us = admin_timeout_us(request.timeout_ms);
  const auto run = pending_response(shard, std::move(respond));
  run->response.error_message.reset();
  run->response.allow_replication_factor_change = request.allow_replication_factor_change;
  std::map<std::string_view, std::set<std::int32_t>> seen;
  struct Planned {
    std::size_t topic;
    std::size_t partition;
    metadata::ReassignPartition command;
  };
  std::vector<Planned> planned;
  for (const auto& topic : request.topics) {
    auto& answered = run->response.responses.emplace_back();
    answered.name = topic.name;
    auto& numbers = seen[topic.name];
    for (const WantedReassignment& wanted : topic.partitions) {
      Answered& one = answered.partitions.emplace_back();
      one.partition_index = wanted.partition_index;
      if (!numbers.insert(wanted.partition_index).second) {
        fail(one, {ErrorCode::kInvalidRequest, "The request names the partition more than once."});
        continue;
      }
      auto command = plan(shard.cluster(), topic.name, wanted, request.allow_replication_factor_change);
      if (!command)
        fail(one, command.error());
      else
        planned.push_back(
            {run->response.responses.size() - 1, answered.partitions.size() - 1, std::move(*command)});
    }
  }
  if (request.is_spread) {
    mark_drained(run, request.drained_brokers, true, timeout_us);
    mark_drained(run, request.undrained_brokers, false, timeout_us);
    std::set<TopicId> noted;
    for (Planned& one : planned) {
      one.command.is_by_hand = false;
      note_fewer_replicas(run, one.command, noted, timeout_us);
    }
  }
  for (Planned& one : planned) reassign(run, one.topic, one.partition, std::move(one.command), timeout_us);
  run->part_done();
}

}  // namespace kontiki::broker
