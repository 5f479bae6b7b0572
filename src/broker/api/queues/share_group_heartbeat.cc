// ShareGroupHeartbeat (API key 76): a member of a share group is there, says what it subscribes to, and is told
// what to read.

#include "kafka/messages/share_group_heartbeat.h"

#include "broker/api/coordinators.h"
#include "broker/api/handlers.h"
#include "broker/shard/live_settings.h"
#include "broker/shard/remote_host.h"

#include <string>
#include <utility>

namespace kontiki::broker {
namespace {

using kafka::ShareGroupHeartbeatResponse;

ShareGroupHeartbeatResponse translate(group::ConsumerAnswer& answer, std::int32_t interval_ms) {
  ShareGroupHeartbeatResponse response;
  response.error_code = code_of(answer.error);
  if (answer.error == group::Error::kGroupIdNotFound)
    response.error_message = "There is no such share group, or another kind of group has this name.";
  if (answer.error != group::Error::kNone) return response;
  response.member_id = std::move(answer.member_id);
  response.member_epoch = answer.epoch;
  response.heartbeat_interval_ms = interval_ms;
  if (!answer.assignment) return response;
  auto& assignment = response.assignment.emplace();
  for (auto& [topic, numbers] : *answer.assignment)
    assignment.topic_partitions.push_back({topic, std::move(numbers)});
  return response;
}

}  // namespace

void handle(const RequestContext& context, kafka::ShareGroupHeartbeatRequest request,
            Respond<ShareGroupHeartbeatResponse> respond) {
  ShardContext& shard = context.shard;
  if (shard.cluster().level() < metadata::kLevelOfShareGroups) {
    ShareGroupHeartbeatResponse response;
    response.error_code = kafka::ErrorCode::kUnsupportedVersion;
    return respond(response);
  }
  const auto settings = group_settings(shard.cluster(), request.group_id, shard.options());
  group::ShareRequest heartbeat;
  heartbeat.group = request.group_id;
  heartbeat.member_id = std::move(request.member_id);
  heartbeat.epoch = request.member_epoch;
  heartbeat.rack_id = std::move(request.rack_id);
  heartbeat.client_id = context.header.client_id.value_or("");
  heartbeat.client_host = "/" + host_of(context.remote);
  if (request.subscribed_topic_names)
    heartbeat.topics.emplace(request.subscribed_topic_names->begin(), request.subscribed_topic_names->end());
  heartbeat.session_timeout_ms = settings.session_timeout_ms;
  ask_coordinator(shard, request.group_id, std::move(heartbeat),
                  [&shard, interval_ms = settings.heartbeat_interval_ms,
                   respond = std::move(respond)](group::ConsumerAnswer answer) mutable {
                    const ShareGroupHeartbeatResponse response = translate(answer, interval_ms);
                    shard.count_error(response.error_code);
                    respond(response);
                  });
}

}  // namespace kontiki::broker
