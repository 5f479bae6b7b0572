// ConsumerGroupHeartbeat (API key 68): a member says what it subscribes to and what it has given up, and is
// told what it may read.

#include "kafka/messages/consumer_group_heartbeat.h"

#include "broker/api/groups/heartbeat_run.h"
#include "broker/api/handlers.h"
#include "metadata/queues.h"

#include <utility>

namespace kontiki::broker {
namespace {

using AskedHeartbeat = kafka::ConsumerGroupHeartbeatRequest;

group::Partitions translate(std::vector<AskedHeartbeat::TopicPartitions>& topics) {
  group::Partitions partitions;
  for (auto& topic : topics) {
    auto& numbers = partitions[topic.topic_id];
    numbers.insert(numbers.end(), topic.partitions.begin(), topic.partitions.end());
  }
  group::tidy(partitions);
  return partitions;
}

}  // namespace

void handle(const RequestContext& context, kafka::ConsumerGroupHeartbeatRequest request,
            Respond<kafka::ConsumerGroupHeartbeatResponse> respond) {
  if (request.member_epoch == 0 &&
      metadata::queue_named(context.shard.cluster(), request.group_id) != nullptr) {
    kafka::ConsumerGroupHeartbeatResponse refusal;
    refusal.error_code = kafka::ErrorCode::kGroupIdNotFound;
    refusal.error_message = "This is the share group of a queue: use a share consumer, or another group.id.";
    return respond(refusal);
  }
  group::ConsumerRequest heartbeat;
  heartbeat.instance_id = std::move(request.instance_id);
  heartbeat.rebalance_timeout_ms = request.rebalance_timeout_ms;
  heartbeat.regex = std::move(request.subscribed_topic_regex);
  heartbeat.assignor = std::move(request.server_assignor);
  if (request.topic_partitions) heartbeat.owned = translate(*request.topic_partitions);
  run_heartbeat(context, request, std::move(heartbeat), metadata::SessionKind::kConsumer,
                "This is a share group: use a share consumer, or another group.id.", std::move(respond));
}

}  // namespace kontiki::broker
