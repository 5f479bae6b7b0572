// The common part of ConsumerGroupHeartbeat and ShareGroupHeartbeat.
#pragma once

#include "broker/api/coordinators.h"
#include "broker/api/groups/policy_refusals.h"
#include "broker/api/request.h"
#include "broker/shard/live_settings.h"
#include "broker/shard/remote_host.h"

#include <string>
#include <string_view>
#include <utility>

namespace kontiki::broker {

// `heartbeat` has the fields of its kind, and gets the common ones here. `not_found`: the message of
// GROUP_ID_NOT_FOUND where the coordinator gives no reason; a constant.
template <class Request, class Heartbeat, class Response>
void run_heartbeat(const RequestContext& context, Request& request, Heartbeat heartbeat,
                   metadata::SessionKind kind, std::string_view not_found, Respond<Response> respond) {
  ShardContext& shard = context.shard;
  heartbeat.group = request.group_id;
  heartbeat.member_id = std::move(request.member_id);
  heartbeat.epoch = request.member_epoch;
  heartbeat.rack_id = std::move(request.rack_id);
  heartbeat.client_id = context.header.client_id.value_or("");
  heartbeat.client_host = "/" + host_of(context.remote);
  if (request.subscribed_topic_names)
    heartbeat.topics.emplace(request.subscribed_topic_names->begin(), request.subscribed_topic_names->end());
  const auto times = session_times(shard.cluster(), request.group_id, kind, shard.options());
  ask_coordinator(shard, request.group_id, std::move(heartbeat),
                  [&shard, name = request.group_id, times, not_found,
                   respond = std::move(respond)](group::ConsumerAnswer answer) mutable {
                    Response response;
                    response.error_code = code_of(answer.error);
                    shard.count_error(response.error_code);
                    if (answer.error == group::Error::kGroupIdNotFound) {
                      response.error_message = std::string(answer.reason.empty() ? not_found : answer.reason);
                      if (answer.is_upgrade_forbidden) log_refused_consumer(shard, name, answer.reason);
                    }
                    if (answer.error != group::Error::kNone) return respond(response);
                    response.member_id = std::move(answer.member_id);
                    response.member_epoch = answer.epoch;
                    response.heartbeat_interval_ms = times.heartbeat_interval_ms;
                    if (answer.assignment) {
                      auto& assignment = response.assignment.emplace();
                      for (auto& [topic, numbers] : *answer.assignment)
                        assignment.topic_partitions.push_back({topic, std::move(numbers)});
                    }
                    respond(response);
                  });
}

}  // namespace kontiki::broker
