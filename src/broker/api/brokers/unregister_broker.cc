// UnregisterBroker (API key 64): takes a broker that is gone for good out of the cluster. Any broker takes
// it. Not while the broker answers or has replicas, nor for a seed before the metadata has the list of seeds.

#include "kafka/messages/unregister_broker.h"

#include "broker/admin/admin_error.h"
#include "broker/api/handlers.h"
#include "broker/cluster/cluster_node.h"
#include "broker/cluster/placement/metadata_members.h"
#include "broker/shard/shard_context.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kUnregisterBrokerTimeoutUs = 30'000'000;  // the request does not say
constexpr std::int64_t kLookAgainUs = 50'000;

AdminError objection(const ShardContext& shard, NodeId id) {
  using kafka::ErrorCode;
  const metadata::Node* node = shard.cluster().node(id);
  if (node == nullptr) return explain(metadata::Error::kUnknownNode);
  const auto is_it = [node](const env::Address& seed) { return seed.text() == node->peer_address; };
  if (shard.cluster().seeds().empty() && std::ranges::any_of(shard.options().seeds, is_it))
    return {ErrorCode::kInvalidRequest,
            fmt::format(
                "Broker {} is a seed, and the cluster has not stored its list of seeds yet. Check that all "
                "running seeds have the same --seeds, and try again.",
                id.value)};
  if (std::ranges::binary_search(shard.alive(), id))
    return {ErrorCode::kInvalidRequest, fmt::format("Broker {} answers: stop it first.", id.value)};
  return explain(shard.cluster().check(metadata::RemoveNode{id}));
}

// An operator who removes several brokers stops the next one when this one is gone. If its vote still counted then, the
// others could be no majority.
void when_it_has_no_vote(ShardContext& shard, NodeId id, std::int64_t deadline_us,
                         std::move_only_function<void(AdminError)> done) {
  if (std::ranges::count(shard.quorum().voters, id) == 0) return done({});
  if (shard.clock().monotonic_us() >= deadline_us)
    return done(
        {kafka::ErrorCode::kRequestTimedOut,
         fmt::format(
             "Broker {} is removed, but its vote on the metadata still counts: another "
             "broker has to take it, or all voters have to be up to date. Start the brokers that are down "
             "before you stop or remove another one.",
             id.value)});
  shard.deadlines().after(kLookAgainUs, [&shard, id, deadline_us, done = std::move(done)]() mutable {
    when_it_has_no_vote(shard, id, deadline_us, std::move(done));
  });
}

}  // namespace

void handle(const RequestContext& context, kafka::UnregisterBrokerRequest request,
            Respond<kafka::UnregisterBrokerResponse> respond) {
  ShardContext& shard = context.shard;
  const auto answer = [&shard](AdminError error, Respond<kafka::UnregisterBrokerResponse>& to) {
    kafka::UnregisterBrokerResponse response;
    response.error_code = error.code;
    response.error_message = std::move(error.message);
    if (error.code == kafka::ErrorCode::kNone) response.error_message.reset();
    shard.count_error(error.code);
    to(response);
  };
  const NodeId id(request.broker_id);
  if (auto wrong = objection(shard, id); wrong.code != kafka::ErrorCode::kNone)
    return answer(std::move(wrong), respond);
  const std::int64_t deadline_us = shard.clock().monotonic_us() + kUnregisterBrokerTimeoutUs;
  shard.submit(
      metadata::RemoveNode{id}, kUnregisterBrokerTimeoutUs,
      [&shard, id, deadline_us, answer, respond = std::move(respond)](const SubmitResult& result) mutable {
        AdminError error = explain(result);
        if (error.code != kafka::ErrorCode::kNone) return answer(std::move(error), respond);
        when_it_has_no_vote(shard, id, deadline_us,
                            [answer, respond = std::move(respond)](AdminError late) mutable {
                              answer(std::move(late), respond);
                            });
      });
}

}  // namespace kontiki::broker
