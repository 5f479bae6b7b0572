#include "multiraft/applier.h"

#include "multiraft/repair/entry_fetcher.h"
#include "multiraft/shard_parts.h"

#include <utility>

namespace kontiki::multiraft {
namespace {

// Applied of a replica in one go; then others get their turn. What stands in segments may have to come from the
// device, and everything else on the shard, heartbeats included, waits meanwhile: of that, it is for all
// replicas together.
constexpr std::size_t kApplyBytes = 4u << 20;

// A large command of a partition names many jobs in few bytes each, so a start needs long to apply it again.
std::size_t replay_bytes(const Replica& replica, std::span<const Entry> entries) {
  constexpr std::size_t kLargeCommandBytes = 1024, kLargeCommandWeight = 8;
  std::size_t bytes = 0;
  for (const Entry& entry : entries) {
    const bool is_slow = entry.header.kind == EntryKind::kCommand &&
                         entry.payload.size() >= kLargeCommandBytes && replica.state.machine.holds_messages();
    bytes += entry.payload.size() * (is_slow ? kLargeCommandWeight : 1);
  }
  return bytes;
}

}  // namespace

void Applier::notify(Replica& replica) {
  if (!replica.state.notified) notified_.push_back(replica.id());
  replica.state.notified = true;
  shard_.loop.schedule_turn();
}

// What is left for later turns: replicas that got nothing in this one go first, and before all others those
// that are led here, since clients wait for them.
void Applier::deliver_notices() {
  reader_.refill(kApplyBytes);
  std::vector<LogId> served;
  std::size_t left = shard_.options.replicas_at_once;
  for (LogId id : std::exchange(notified_, {})) {
    Replica* replica = shard_.find(id);
    if (replica == nullptr) continue;
    if (left == 0) {
      notified_.push_back(id);
      continue;
    }
    const Index before = replica->state.applied;
    if (!replica->state.apply_paused) deliver_notices(*replica);
    replica = shard_.find(id);
    if (replica == nullptr) continue;
    replica->state.notified = !replica->state.notices.empty() && !replica->state.apply_paused;
    if (replica->state.notified) (replica->state.applied == before ? notified_ : served).push_back(id);
    if (!replica->state.notified || replica->state.applied != before) --left;
  }
  notified_.insert(notified_.end(), served.begin(), served.end());
  if (notified_.empty()) return;
  std::vector<LogId> led, others;
  for (LogId id : notified_) {
    const Replica* replica = shard_.find(id);
    (replica != nullptr && replica->is_leader() ? led : others).push_back(id);
  }
  notified_ = std::move(led);
  notified_.insert(notified_.end(), others.begin(), others.end());
  shard_.loop.schedule_turn();
}

// As far as it goes in this turn.
void Applier::deliver_notices(Replica& replica) {
  while (!replica.state.notices.empty()) {
    if (const auto* range = std::get_if<raft::CommitRange>(&replica.state.notices.front())) {
      if (!apply(replica, range->to)) return;
      // Meanwhile the range may have grown, or the replica been given up.
      const auto* done = replica.state.notices.empty()
                             ? nullptr
                             : std::get_if<raft::CommitRange>(&replica.state.notices.front());
      if (done != nullptr && done->to <= replica.state.applied) replica.state.notices.pop_front();
      continue;
    }
    if (const auto* read = std::get_if<raft::ReadState>(&replica.state.notices.front())) {
      const std::uint64_t context = read->context;
      replica.state.notices.pop_front();
      replica.confirmed_or_not(context, true);
      continue;
    }
    const auto change = std::get<raft::RoleChange>(replica.state.notices.front());
    replica.state.notices.pop_front();
    if (change.role != raft::Role::kLeader) {
      replica.state.proposed.clear();
      replica.state.proposed_bytes = 0;
      shard_.leaders.withdraw(replica.id());
      replica.refuse_reads();
    }
    replica.state.machine.role_changed(change);
    // The leadership may be lost again by now. An announcement would then carry a newer leader's term.
    if (change.role == raft::Role::kLeader && replica.is_leader() && replica.term() == change.term)
      shard_.leaders.refresh_in_sync(replica);
  }
}

// Applies the next entries up to `to`; true when all of them are applied.
bool Applier::apply(Replica& replica, Index to) {
  if (to <= replica.state.applied) return true;
  if (!reader_.may_read(replica, replica.state.applied + 1)) return false;
  auto read = reader_.read(replica, replica.state.applied + 1, to, kApplyBytes);
  if (!read && read.error().is_damage())
    if (auto empty = shard_.entry_fetcher->stand_in(replica, replica.state.applied + 1))
      read = std::vector{std::move(*empty)};
  if (!read) {
    shard_.repairs.cannot_read(replica, read.error());
    if (!replica.state.damaged) shard_.repairs.apply_later(replica);
    return false;
  }
  replica.state.machine.apply(*read);
  replica.state.applied = read->back().header.index;
  const std::int64_t now = shard_.clock.monotonic_us();
  while (!replica.state.proposed.empty() && replica.state.proposed.front().last <= replica.state.applied) {
    commit_times_.record(now - replica.state.proposed.front().at_us);
    replica.state.proposed_bytes -= replica.state.proposed.front().bytes;
    replica.state.proposed.pop_front();
  }
  shard_.upkeep.count_applied(replica, replay_bytes(replica, *read));
  return replica.state.applied >= to;
}

}  // namespace kontiki::multiraft
