#include "broker/cluster/links/roll_call.h"

#include "broker/cluster/cluster_node.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker {
namespace {
constexpr std::int64_t kAnswerUsMax = 50'000;
constexpr std::int64_t kAskAgainUs = 2'000;
}  // namespace

void RollCall::hold(env::Task done) {
  next_.push_back(std::move(done));
  if (open_ == 0) begin();
}

void RollCall::begin() {
  waiting_ = std::exchange(next_, {});
  open_ = 1;  // until all are asked
  for (const NodeId broker : broker_.node().alive()) {
    if (broker == broker_.options().node_id) continue;
    Peer& peer = peers_[broker];
    if (!peer.is_late) ++open_;
    if (!std::exchange(peer.is_asked, true)) ask(broker, broker_.clock().monotonic_us() + kAnswerUsMax);
  }
  one_done();
}

void RollCall::ask(NodeId broker, std::int64_t deadline_us) {
  const std::int64_t left_us = std::max<std::int64_t>(deadline_us - broker_.clock().monotonic_us(), 1);
  auto done = [this, broker, deadline_us](const CallResult<PresenceCall>& answer) {
    const bool is_gone = !std::ranges::binary_search(broker_.node().alive(), broker);
    if (answer || is_gone) return answered(broker, false);
    if (broker_.clock().monotonic_us() >= deadline_us) return answered(broker, true);
    // One of its connections broke. Whether it is gone shows in a moment.
    broker_.shard(0).deadlines().after(kAskAgainUs,
                                       [this, broker, deadline_us] { ask(broker, deadline_us); });
  };
  ask_broker(broker_.shard(0), broker, PresenceCall{}, done, left_us);
}

void RollCall::answered(NodeId broker, bool is_late) {
  const bool was_late = std::exchange(peers_[broker], {.is_asked = false, .is_late = is_late}).is_late;
  if (!is_late) peers_.erase(broker);
  if (!was_late) one_done();
}

void RollCall::one_done() {
  if (--open_ > 0) return;
  for (env::Task& done : std::exchange(waiting_, {})) done();
  if (open_ == 0 && !next_.empty()) begin();
}

void serve(ShardContext&, PresenceCall, CallDone<PresenceCall> done) {
  done({});
}

}  // namespace kontiki::broker
