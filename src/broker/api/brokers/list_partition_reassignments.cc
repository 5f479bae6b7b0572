// ListPartitionReassignments (API key 46): partitions whose replicas are being changed. Partitions that are
// not, or that do not exist, are left out of the answer.

#include "kafka/messages/list_partition_reassignments.h"

#include "broker/api/handlers.h"
#include "broker/shard/shard_context.h"

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>

namespace kontiki::broker {
namespace {

using ShownReassignment = kafka::ListPartitionReassignmentsResponse::Partition;

std::vector<std::int32_t> ids_of(const metadata::Replicas& replicas) {
  std::vector<std::int32_t> ids;
  for (const NodeId node : replicas) ids.push_back(node.value);
  return ids;
}

}  // namespace

void handle(const RequestContext& context, kafka::ListPartitionReassignmentsRequest request,
            Respond<kafka::ListPartitionReassignmentsResponse> respond) {
  const metadata::Cluster& cluster = context.shard.cluster();
  std::map<std::string_view, std::set<std::int32_t>> asked;
  if (request.topics)
    for (const auto& topic : *request.topics)
      asked[topic.name].insert(topic.partition_indexes.begin(), topic.partition_indexes.end());
  const auto is_asked = [&](const metadata::PartitionRef& ref) {
    const auto topic = asked.find(ref.topic->name);
    return !request.topics || (topic != asked.end() && topic->second.contains(ref.partition));
  };

  std::map<std::string, std::map<std::int32_t, ShownReassignment>> found;
  for (const LogId log_id : cluster.reassigning()) {
    const auto ref = cluster.partition(log_id);
    if (!ref || !is_asked(*ref)) continue;
    const metadata::PartitionInfo& info = ref->info();
    found[ref->topic->name][ref->partition] = {
        ref->partition, ids_of(info.replicas), ids_of(info.adding()), ids_of(info.removing()),
        info.reassignment && info.reassignment->mover != metadata::Mover::kOperator};
  }
  kafka::ListPartitionReassignmentsResponse response;
  response.error_message.reset();
  for (auto& [name, partitions] : found) {
    auto& topic = response.topics.emplace_back();
    topic.name = name;
    for (auto& [number, partition] : partitions) topic.partitions.push_back(std::move(partition));
  }
  respond(response);
}

}  // namespace kontiki::broker
