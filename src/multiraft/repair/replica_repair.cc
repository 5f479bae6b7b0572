#include "multiraft/repair/replica_repair.h"

#include "base/log.h"
#include "multiraft/repair/entry_fetcher.h"
#include "multiraft/shard_parts.h"
#include "raft/quorum.h"

#include <algorithm>
#include <iterator>

namespace kontiki::multiraft {
namespace {

constexpr std::int64_t kReadRetryUs = 100'000;  // after a read that failed for want of something
constexpr std::int64_t kLostUs = 10'000'000;    // after a read of entries that are lost
constexpr std::int64_t kWarnEachUs = 1'000'000;
constexpr std::int64_t kHalfTurnMs = 2'000;

// The followers must look for another leader, and nothing else will tell them.
void dismiss_followers(Sender& sender, Replica& replica) {
  for (const raft::PeerStatus& peer : replica.core().peers())
    sender.send(
        replica,
        {.from = replica.core().self(), .to = peer.peer, .term = replica.term(), .body = raft::NotLeader{}});
}

}  // namespace

// The log's start may have moved past what was asked: the core hears of that by LogStartMoved. The store notes damage,
// and the EntryFetcher mends it. A disk that cannot read now (no descriptor left, say) may read later.
void ReplicaRepair::cannot_read(Replica& replica, const storage::Error& error) {
  if (error.code == storage::ErrorCode::kNotFound || error.is_damage() || replica.state.damaged) return;
  const bool is_gone = error.code == storage::ErrorCode::kFormat;
  // Who could not be missed at first leaves in its turn: see release_needed().
  const bool may_leave = !needed_.contains(replica.id());
  if (is_gone && may_leave && can_be_missed(replica)) return set_aside(replica, error);
  if (is_gone) needed_.try_emplace(replica.id(), Needed{.lost = error});
  const std::int64_t now = shard_.clock.monotonic_us();
  if (now - warned_of_reads_us_ < kWarnEachUs) return;
  warned_of_reads_us_ = now;
  log(LogLevel::kWarning, "{}: {}; {}", replica.state.machine.log_name(), error.message,
      is_gone ? "the other replicas have no majority without this one, so it goes on with its readable data"
              : "it may work again later");
}

// A device may try for seconds to read what it has lost, and state machine and peers ask for it again and
// again.
void ReplicaRepair::apply_later(Replica& replica) {
  replica.state.apply_paused = true;
  if (replica.state.apply_timed) return;
  replica.state.apply_timed = true;
  const std::int64_t delay_us = needed_.contains(replica.id()) ? kLostUs : kReadRetryUs;
  shard_.executor.schedule(delay_us, [this, id = replica.id()] {
    Replica* paused = shard_.find(id);
    if (paused == nullptr) return;
    paused->state.apply_paused = paused->state.apply_timed = false;
    shard_.applier.notify(*paused);
  });
}

void ReplicaRepair::fill_later(const Replica& replica) {
  const auto needed = needed_.find(replica.id());
  if (needed != needed_.end()) needed->second.fill_us = shard_.clock.monotonic_us() + kLostUs;
}

bool ReplicaRepair::may_fill_from(const Replica& replica, Index first) const {
  const auto needed = needed_.find(replica.id());
  return needed == needed_.end() || !shard_.may_wait_for_device(replica, first) ||
         shard_.clock.monotonic_us() >= needed->second.fill_us;
}

// Whether the others can decide without this replica, and so repair it: in doubt it counts for nothing. A
// follower goes by what its leader says of them.
bool ReplicaRepair::can_be_missed(const Replica& replica) const {
  const auto peers = replica.core().peers();
  const Leadership* known = shard_.leaders.table().find(replica.id());
  const bool is_told = replica.leader() != kNoNode && known != nullptr && known->leader != kNoNode &&
                       known->term == replica.term();
  return raft::is_quorum(replica.core().configuration(), [&](NodeId node) {
    if (node == replica.core().self()) return false;
    if (!replica.is_leader())
      return is_told && std::ranges::binary_search(known->in_sync, shard_.peers.broker_of(node));
    const auto peer = std::ranges::find(peers, node, &raft::PeerStatus::peer);
    return peer != peers.end() && shard_.leaders.keeps_up(*peer, Leaders::kInStepUs);
  });
}

// Another leader can fill whoever needs what this one lacks. Who follows leaves to be repaired, but not while
// another one does: until that is known everywhere, each would take the other for whole, and a majority in
// doubt is never settled. So each member of a log has its own time for it.
void ReplicaRepair::release_needed() {
  const std::int64_t now = shard_.clock.monotonic_us();
  for (const auto& [id, needed] : std::unordered_map(needed_)) {
    Replica& replica = *shard_.find(id);
    if (replica.is_leader()) {
      if (now < needed.offer_us || !shard_.leaders.hand_over(replica)) continue;
      if (const auto offered = needed_.find(id); offered != needed_.end())
        offered->second.offer_us = now + kLostUs;
    } else if (is_its_turn(replica) && can_be_missed(replica)) {
      needed.is_damaged ? set_aside(replica, needed.lost) : replace_outdated(replica, needed.lost.message);
    }
  }
}

// The first half of its part of each round; the other half is for clocks that differ.
bool ReplicaRepair::is_its_turn(const Replica& replica) const {
  const Configuration& members = replica.core().configuration();
  std::vector<NodeId> voters;
  std::ranges::set_union(members.voters, members.outgoing, std::back_inserter(voters));
  const auto own = std::ranges::find(voters, replica.core().self());
  const std::int64_t half_turns = shard_.clock.wall_ms() / kHalfTurnMs;
  return own == voters.end() || half_turns % (2 * std::ssize(voters)) == 2 * (own - voters.begin());
}

void ReplicaRepair::refill_outdated(Replica& replica, const std::string& why) {
  if (!needed_.contains(replica.id()) && can_be_missed(replica)) return replace_outdated(replica, why);
  needed_.try_emplace(replica.id(), Needed{.lost = {storage::ErrorCode::kDamaged, why}, .is_damaged = false});
}

// Its disk is well, so health names only a replica that is behind.
void ReplicaRepair::replace_outdated(Replica& replica, const std::string& why) {
  if (replica.state.damaged) return;
  log(LogLevel::kInfo, "{}: {}; this replica is filled anew by its leader", replica.state.machine.log_name(),
      why);
  stop_and_empty(replica);
}

void ReplicaRepair::set_aside(Replica& replica, const storage::Error& error) {
  if (replica.state.damaged) return;
  log(LogLevel::kError, "{}: {}; this replica is set aside until its peers have repaired it",
      replica.state.machine.log_name(), error.message);
  stop_and_empty(replica);
  shard_.entry_fetcher->note_set_aside(replica.id());
}

void ReplicaRepair::stop_and_empty(Replica& replica) {
  dismiss_followers(shard_.sender, replica);
  replica.state.damaged = true;
  needed_.erase(replica.id());
  replica.state.notices.clear();
  replica.state.notices.push_back(raft::RoleChange{raft::Role::kFollower, replica.term(), kNoNode});
  shard_.applier.notify(replica);
  // Not at once: a step of the old core may be on its way up the stack.
  shard_.executor.post([this, id = replica.id()] {
    if (Replica* found = shard_.find(id); found != nullptr && found->state.damaged && !shard_.closed)
      begin_doubt(*found);
  });
}

std::uint64_t ReplicaRepair::new_token(LogId id) {
  const auto now = static_cast<std::uint64_t>(shard_.clock.monotonic_us());
  Prng prng(shard_.options.seed ^ shard_.process << 1 ^ id.value << 32 ^ now ^ ++tokens_ << 56);
  return prng.next() >> 1 | std::uint64_t{1} << 62;  // no name of a founding: those have the highest bit
}

HardState ReplicaRepair::doubt(const HardState& known, std::uint64_t token) {
  return {.term = known.term, .voted_for = known.voted_for, .doubt = {.token = token, .open = true}};
}

// The state machine may keep what it has: it was applied before the damage. The log comes anew from the leader.
void ReplicaRepair::begin_doubt(Replica& replica) {
  raft::Restored restored;
  restored.hard_state = doubt(replica.core().hard_state(), new_token(replica.id()));
  restored.configuration = replica.core().configuration();
  // The new core counts its steps from one again.
  shard_.loop.cancel_after_persist(replica.id());
  shard_.store->discard(replica.id(), restored.hard_state);
  replica.restart(restored, Prng(restored.hard_state.doubt.token));
  if (replica.state.machine.log_discarded()) replica.state.applied = Index(0);
  shard_.links.introduce_members(replica);
  shard_.ticker.set_active(replica);
  shard_.applier.notify(replica);
}

// No step of a core begins a doubt, so a new core takes over the log.
void ReplicaRepair::doubt_with_its_log(Replica& replica, std::uint64_t token) {
  const raft::Core& core = replica.core();
  const auto& configurations = core.configurations();
  const raft::Restored restored{.hard_state = doubt(core.hard_state(), token),
                                .start = core.start_index(),
                                .start_term = *core.term_at(core.start_index()),
                                .trail = core.trail(),
                                .commit = core.commit(),
                                .configuration = configurations.front().second,
                                .configurations = {configurations.begin() + 1, configurations.end()}};
  dismiss_followers(shard_.sender, replica);
  shard_.loop.cancel_after_persist(replica.id());
  shard_.store->set_hard_state(replica.id(), restored.hard_state);
  replica.state.core = raft::Core(core.options(), restored, Prng(token));
  replica.state.notices.push_back(raft::RoleChange{raft::Role::kFollower, replica.term(), kNoNode});
  replica.state.introduced = {};
  shard_.links.introduce_members(replica);
  shard_.ticker.set_active(replica);
  shard_.applier.notify(replica);
}

std::size_t ReplicaRepair::replicas_in_doubt() const {
  return static_cast<std::size_t>(
      std::count_if(shard_.replicas.begin(), shard_.replicas.end(), [this](const auto& entry) {
        const auto& [id, replica] = entry;
        return replica->core().in_doubt() || replica->state.damaged || needed_.contains(id);
      }));
}

}  // namespace kontiki::multiraft
