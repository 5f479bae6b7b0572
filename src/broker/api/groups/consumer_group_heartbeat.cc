// ConsumerGroupHeartbeat (API key 68): a member says what it subscribes to and what it has given up, and is
// told what it may read.

#include "kafka/messages/consumer_group_heartbeat.h"

#include "broker/api/coordinators.h"
#include "broker/api/handlers.h"
#include "broker/shard/remote_host.h"
#include "metadata/queues.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::int32_t kIntervalMs = 5'000;  // group.consumer.heartbeat.interval.ms

using AskedHeartbeat = kafka::ConsumerGroupHeartbeatRequest;

// Sorted, each once, as the client may not have them.
group::Partitions translate(std::vector<AskedHeartbeat::TopicPartitions>& topics) {
  group::Partitions partitions;
  for (auto& topic : topics) {
    auto& numbers = partitions[topic.topic_id];
    numbers.insert(numbers.end(), topic.partitions.begin(), topic.partitions.end());
  }
  for (auto& [id, numbers] : partitions) {
    std::ranges::sort(numbers);
    numbers.erase(std::ranges::unique(numbers).begin(), numbers.end());
  }
  std::erase_if(partitions, [](const auto& topic) { return topic.second.empty(); });
  return partitions;
}

group::ConsumerRequest translate(const RequestContext& context, AskedHeartbeat& request) {
  group::ConsumerRequest heartbeat;
  heartbeat.group = std::move(request.group_id);
  heartbeat.member_id = std::move(request.member_id);
  heartbeat.epoch = request.member_epoch;
  heartbeat.instance_id = std::move(request.instance_id);
  heartbeat.rack_id = std::move(request.rack_id);
  heartbeat.client_id = context.header.client_id.value_or("");
  heartbeat.client_host = "/" + host_of(context.remote);
  heartbeat.rebalance_timeout_ms = request.rebalance_timeout_ms;
  if (request.subscribed_topic_names)
    heartbeat.topics.emplace(request.subscribed_topic_names->begin(), request.subscribed_topic_names->end());
  heartbeat.regex = std::move(request.subscribed_topic_regex);
  heartbeat.assignor = std::move(request.server_assignor);
  if (request.topic_partitions) heartbeat.owned = translate(*request.topic_partitions);
  return heartbeat;
}

kafka::ConsumerGroupHeartbeatResponse translate(group::ConsumerAnswer& answer) {
  kafka::ConsumerGroupHeartbeatResponse response;
  response.error_code = code_of(answer.error);
  if (answer.error == group::Error::kGroupIdNotFound)
    response.error_message = "The members of this group use group.protocol=classic: stop them all first.";
  if (answer.error != group::Error::kNone) return response;
  response.member_id = std::move(answer.member_id);
  response.member_epoch = answer.epoch;
  response.heartbeat_interval_ms = kIntervalMs;
  if (!answer.assignment) return response;
  auto& assignment = response.assignment.emplace();
  for (auto& [topic, numbers] : *answer.assignment)
    assignment.topic_partitions.push_back({topic, std::move(numbers)});
  return response;
}

}  // namespace

void handle(const RequestContext& context, kafka::ConsumerGroupHeartbeatRequest request,
            Respond<kafka::ConsumerGroupHeartbeatResponse> respond) {
  ShardContext& shard = context.shard;
  const std::string group = request.group_id;
  if (request.member_epoch == 0 && metadata::queue_named(shard.cluster(), group) != nullptr) {
    kafka::ConsumerGroupHeartbeatResponse refusal;
    refusal.error_code = kafka::ErrorCode::kGroupIdNotFound;
    refusal.error_message = "This is the share group of a queue: use a share consumer, or another group.id.";
    return respond(refusal);
  }
  ask_coordinator(shard, group, translate(context, request),
                  [&shard, respond = std::move(respond)](group::ConsumerAnswer answer) mutable {
                    const auto response = translate(answer);
                    shard.count_error(response.error_code);
                    respond(response);
                  });
}

}  // namespace kontiki::broker
