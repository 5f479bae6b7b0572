// FindCoordinator (API key 10): which broker coordinates a consumer group or a transactional id. The first
// one ever asked for makes the coordinators. Share groups are refused for good, so that a client that wants
// one fails with the reason instead of waiting.
//
// A broker that is cut off from the majority ends the connection of who asks for a coordinator that it does
// not know, as Metadata does: others may know.

#include "kafka/messages/find_coordinator.h"

#include "broker/api/coordinators.h"
#include "broker/api/handlers.h"
#include "broker/cluster/cluster_view.h"
#include "broker/cluster/placement/elections.h"
#include "metadata/names.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using Found = kafka::FindCoordinatorResponse::Coordinator;

constexpr std::int8_t kGroup = 0;
constexpr std::int8_t kTransaction = 1;

Found none(std::string key, ErrorCode error, std::string message) {
  Found found;
  found.key = std::move(key);
  found.node_id = kNoNode.value;
  found.port = -1;
  found.error_code = error;
  found.error_message = std::move(message);
  return found;
}

// The internal topic of the coordinators of that kind; empty if there are none.
std::string_view topic_of(std::int8_t key_type) {
  if (key_type == kGroup) return metadata::kGroupsTopic;
  return key_type == kTransaction ? metadata::kTransactionsTopic : std::string_view();
}

Found find(const ShardContext& shard, const ClusterView& view, metadata::Listener listener,
           std::int8_t key_type, const std::string& key) {
  const std::string_view topic = topic_of(key_type);
  if (topic.empty()) return none(key, ErrorCode::kInvalidRequest, "There are no coordinators of this kind.");
  const auto group = coordinator_of(shard.cluster(), key, topic);
  const metadata::Node* node =
      group && view.is_led(*group) ? shard.cluster().node(shard.leader_of(*group).node) : nullptr;
  if (node == nullptr)
    return none(key, ErrorCode::kCoordinatorNotAvailable, "No coordinator of this name is available.");
  Found found;
  found.key = key;
  found.node_id = node->id.value;
  const auto [host, port] = node->endpoint(listener);
  found.host = host;
  found.port = port;
  return found;
}

void answer(ShardContext& shard, std::int16_t version, const kafka::FindCoordinatorRequest& request,
            Respond<kafka::FindCoordinatorResponse>& respond) {
  const auto view = view_of(shard);
  kafka::FindCoordinatorResponse response;
  if (version >= 4) {
    for (const auto& key : request.coordinator_keys)
      response.coordinators.push_back(find(shard, view, respond.listener(), request.key_type, key));
  } else {
    const Found found = find(shard, view, respond.listener(), request.key_type, request.key);
    response.error_code = found.error_code;
    response.error_message = found.error_message;
    response.node_id = found.node_id;
    response.host = found.host;
    response.port = found.port;
  }
  const auto is_missing = [](const Found& found) {
    return found.error_code == ErrorCode::kCoordinatorNotAvailable;
  };
  const bool misses = response.error_code == ErrorCode::kCoordinatorNotAvailable ||
                      std::ranges::any_of(response.coordinators, is_missing);
  if (misses && (view.is_cut_off() || shard.knows_less())) return respond.close({});
  shard.count_error(response.error_code);
  for (const Found& found : response.coordinators) shard.count_error(found.error_code);
  respond(response);
}

}  // namespace

void handle(const RequestContext& context, kafka::FindCoordinatorRequest request,
            Respond<kafka::FindCoordinatorResponse> respond) {
  ShardContext& shard = context.shard;
  const std::int16_t version = context.version();
  const std::string_view name = topic_of(request.key_type);
  if (name.empty()) return answer(shard, version, request, respond);
  ensure_coordinators(
      shard, name,
      [&shard, version, name, request = std::move(request), respond = std::move(respond)]() mutable {
        std::vector<TopicId> topics;
        if (const auto* topic = shard.cluster().topic(name)) topics.push_back(topic->id);
        when_settled(shard, std::move(topics),
                     [&shard, version, request = std::move(request), respond = std::move(respond)]() mutable {
                       answer(shard, version, request, respond);
                     });
      });
}

}  // namespace kontiki::broker
