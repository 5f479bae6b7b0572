#include "broker/cluster/quorum_call.h"

#include "broker/cluster/cluster_node.h"
#include "broker/cluster/controller.h"

#include <utility>

namespace kontiki::broker {

void serve(ShardContext& at, QuorumCall, CallDone<QuorumCall> done) {
  ClusterNode& broker = at.broker();
  const multiraft::Replica& replica = broker.controller().replica();
  if (!replica.is_leader()) return done(unexpected(CallStatus::kNotLeader));
  const raft::Core& core = replica.core();
  QuorumState state{.leader = broker.options().node_id,
                    .term = core.term(),
                    .committed = core.commit(),
                    .last = core.last_index(),
                    .wall_ms = broker.clock().wall_ms(),
                    .voters = {}};
  const auto peers = core.peers();
  const auto member = [&](NodeId id) {
    const NodeId node = broker.node().broker_of(id);
    if (id == core.self()) return QuorumState::Member{.node = node, .held = core.persisted(), .alive = true};
    for (const raft::PeerStatus& peer : peers)
      if (peer.peer == id) return QuorumState::Member{.node = node, .held = peer.match, .alive = peer.alive};
    return QuorumState::Member{.node = node, .held = Index(0), .alive = false};
  };
  for (const NodeId voter : core.configuration().voters) state.voters.push_back(member(voter));
  for (const NodeId learner : core.configuration().learners) state.observers.push_back(member(learner));
  done(std::move(state));
}

void ask_quorum(ShardContext& first, std::move_only_function<void(std::optional<QuorumState>)> done) {
  Controller& controller = first.broker().controller();
  const NodeId leader = controller.replica().is_leader() ? first.self() : controller.leader();
  if (leader == kNoNode) return done(std::nullopt);
  ask_broker(first, leader, QuorumCall{}, [done = std::move(done)](CallResult<QuorumCall> state) mutable {
    done(state ? std::optional(std::move(*state)) : std::nullopt);
  });
}

}  // namespace kontiki::broker
