#include "multiraft/leadership/leaders.h"

#include "base/log.h"
#include "multiraft/leadership/lead_moves.h"
#include "multiraft/node.h"
#include "multiraft/shard_parts.h"

#include <algorithm>
#include <utility>

namespace kontiki::multiraft {
namespace {

constexpr std::int64_t kNextPeerUs = 10'000'000;  // hand_over() then begins with another peer
// A replica stays in step until it is ten seconds behind: a disk that is slow for a moment changes nothing.
constexpr std::int64_t kOutOfStepUs = 10'000'000;

}  // namespace

Leaders::Leaders(ShardParts& shard) : shard_(shard), table_(shard.number, shard.shard_count) {}

bool Leaders::keeps_up(const raft::PeerStatus& peer, std::int64_t lag_us) const {
  return peer.alive && !peer.in_doubt && !peer.is_held && peer.mode == raft::PeerStatus::Mode::kReplicate &&
         peer.lag_ticks * shard_.options.tick_us <= lag_us;
}

// Announces the replica if this node leads it and its set of replicas in step has changed.
void Leaders::refresh_in_sync(Replica& replica) {
  const Leadership* known = table_.find(replica.id());
  Leadership leadership{replica.id(), replica.term(), shard_.options.self, {shard_.options.self}};
  for (const raft::PeerStatus& peer : replica.core().peers()) {
    const NodeId broker = shard_.peers.broker_of(peer.peer);
    if (broker == kNoNode || !replica.core().configuration().is_voter(peer.peer)) continue;
    const bool is_in_step = known != nullptr && std::ranges::binary_search(known->in_sync, broker);
    if (keeps_up(peer, is_in_step ? kOutOfStepUs : kInStepUs)) leadership.in_sync.push_back(broker);
  }
  std::sort(leadership.in_sync.begin(), leadership.in_sync.end());
  if (known == nullptr || (known->term <= leadership.term && *known != leadership)) announce(leadership);
}

// This node leads the log no more: neither it nor its peers may tell clients that it does. Whoever is cut
// off from the next leader hears of no other, and clients that ask there would be sent here again and again.
void Leaders::withdraw(LogId log_id) {
  const Leadership* known = table_.find(log_id);
  if (known == nullptr || known->leader != shard_.options.self) return;
  announce({log_id, known->term, kNoNode, {}});
  withdrawn_.insert(log_id);
}

// A process that dies withdraws nothing. If its logs elect no other leader, its broker would seem to lead them again
// from its next start on.
void Leaders::withdraw_all_of(NodeId broker) {
  if (broker == kNoNode) return;
  std::vector<Leadership> ended;
  table_.for_each([&](const Leadership& known) {
    if (known.leader == broker) ended.push_back({known.log_id, known.term, kNoNode, {}});
  });
  shard_.node.leader_relay().take_from_peer(std::move(ended));
}

// This shard learns it at once, and all other shards and brokers with the announcements of the next turn.
void Leaders::announce(const Leadership& leadership) {
  learn(leadership);
  to_announce_.push_back(leadership);
  shard_.loop.schedule_turn();
}

void Leaders::forget(LogId log_id) {
  withdrawn_.erase(log_id);
  if (!table_.forget(log_id)) return;
  to_forget_.push_back(log_id);
  shard_.loop.schedule_turn();
}

void Leaders::send_announcements() {
  if (to_announce_.empty() && to_forget_.empty()) return;
  std::vector<Leadership> leadership = std::exchange(to_announce_, {});
  for (const Peer& peer : shard_.peers.all()) send(peer.slot, leadership);
  shard_.node.leader_relay().submit_from_shard(std::move(leadership), std::exchange(to_forget_, {}));
}

void Leaders::send_all(NodeId slot) {
  std::vector<Leadership> all;
  for (const auto& [id, replica] : shard_.replicas)
    if (const Leadership* known = table_.find(id);
        known != nullptr && replica->is_leader() && known->leader == shard_.options.self)
      all.push_back(*known);
  for (const LogId id : withdrawn_) all.push_back(*table_.find(id));
  send(slot, all);
}

// Sends several frames, because the receiver handles each frame in one task.
void Leaders::send(NodeId slot, std::span<const Leadership> leadership) {
  while (!leadership.empty()) {
    const auto next = leadership.first(std::min(leadership.size(), shard_.options.replicas_at_once));
    shard_.transport.send_frame(slot, Leaderships{{next.begin(), next.end()}});
    leadership = leadership.subspan(next.size());
  }
}

void Leaders::learn_round(const LeaderRelay::Round& round) {
  table_.set_shared(round.leaders);
  for (const Leadership& leadership : round.from_peers[shard_.number]) learn(leadership);
  if (shard_.number != 0) return;
  for (const auto& [log, leadership] : round.changes)
    if (leadership) shard_.events.leadership_shared(*leadership);
}

void Leaders::learn(const Leadership& leadership) {
  if (!table_.update(leadership)) return;
  withdrawn_.erase(leadership.log_id);
  shard_.events.leadership_changed(shard_.number, leadership);
  if (shard_.shard_count == 1) shard_.events.leadership_shared(leadership);
}

bool Leaders::offer(Replica& replica, NodeId to) {
  const bool has_less_room = replica.state.machine.holds_messages() &&
                             shard_.rooms.room_of(to) > shard_.rooms.room_of(replica.core().self());
  return replica.is_leader() && replica.is_in_step(to) && !has_less_room &&
         shard_.loop.step(replica, raft::TransferLeader{to});
}

bool Leaders::hand_over(Replica& replica) {
  return hand_over_to(replica, [this](NodeId peer) { return !shard_.moves->is_hindered(peer); }) ||
         hand_over_to(replica, [this](NodeId peer) { return shard_.moves->is_hindered(peer); });
}

// Whom it asks first differs by replica, so that not all leads go to one peer, and from time to time, since one
// may not take it.
bool Leaders::hand_over_to(Replica& replica, const std::function<bool(NodeId)>& may_take) {
  const auto peers = replica.core().peers();
  const std::size_t first = replica.id().value / shard_.node.shard_count() +
                            static_cast<std::size_t>(shard_.clock.monotonic_us() / kNextPeerUs);
  for (std::size_t i = 0; i < peers.size(); ++i) {
    const NodeId peer = peers[(first + i) % peers.size()].peer;
    if (may_take(peer) && offer(replica, peer)) return true;
  }
  return false;
}

// The followers have committed what the disk here does not take, so they can do without it. Here producers
// would wait, for as long as it takes, once their backlog is as large as it may become.
void Leaders::hand_over_stalled() {
  std::size_t count = 0;
  for (auto& [id, replica] : shard_.replicas) {
    if (!replica->is_leader() || replica->core().commit() <= replica->core().persisted()) continue;
    if (hand_over(*replica)) ++count;
  }
  if (count != 0)
    log(LogLevel::kWarning,
        "shard {}: the disk has not finished a flush for {} s; the leadership of {} partitions moves to other brokers",
        shard_.number, shard_.loop.flush_us() / 1'000'000, count);
}

// Whether a lead would be of use to this replica.
bool Leaders::can_serve(const Replica& replica) const {
  return !replica.state.apply_paused && !shard_.loop.is_disk_stalled() && !shard_.stalls.hangs();
}

}  // namespace kontiki::multiraft
