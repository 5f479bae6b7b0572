// LogUpkeep: moves the start of a log past entries that its state machine still needs, and has the held segments
// cleaned. Each replica does so for itself. Design: docs/design/storage.md.
#include "multiraft/log_upkeep.h"
#include "multiraft/shard_parts.h"

#include <algorithm>
#include <utility>

namespace kontiki::multiraft {

std::optional<storage::HoldRule> LogUpkeep::hold_rule(const Replica& replica) const {
  auto holding = replica.state.machine.holding();
  if (!holding) return std::nullopt;
  storage::HoldRule rule{.holding = std::move(*holding),
                         .retention = retention_of(replica),
                         .wall_ms = retention_now_ms_,
                         .applied = replica.state.applied,
                         .state_bytes = std::uint64_t{replica.state.state_mib} << 20};
  if (const auto compaction = replica.state.machine.compaction_rule())
    rule.compaction = {reach_of(*compaction), compaction->deletions_stay_ms};
  if (!replica.is_leader()) return rule;
  for (const raft::PeerStatus& peer : replica.core().peers())
    if (peer.alive && !peer.is_held) rule.replicated = std::min(rule.replicated, peer.match);
  return rule;
}

// True if that took the disk's time.
bool LogUpkeep::hold(Replica& replica, bool may_save) {
  const auto rule = replica.state.damaged ? std::nullopt : hold_rule(replica);
  if (!rule) return false;
  storage::Store& store = *shard_.store;
  const LogId id = replica.id();
  bool takes_time = may_save && store.is_tail_pinned(id, *rule);
  if (takes_time) store.complete_segment(id);
  const Index wanted = store.holdable(id, *rule);
  if (wanted > store.start(id).index && (may_save || !replica.state.is_snapshot_found)) {
    takes_time |= replica.state.is_snapshot_found;
    if (replica.state.is_snapshot_found) store.sync_snapshot(id);
    replica.state.is_snapshot_found = false;
    store.hold(id, std::min(wanted, replica.state.snapshot_applied));
    if (may_save && wanted > replica.state.snapshot_applied) takes_time |= save_snapshot(replica);
  }
  clean(replica, *rule);
  return takes_time;
}

void LogUpkeep::clean(Replica& replica, const storage::HoldRule& rule) {
  storage::Store& store = *shard_.store;
  const LogId id = replica.id();
  if (!store.has_held(id)) return;
  const Offset first = store.held_start(id).next_offset;
  auto done = [this, id](const Result<void, storage::Error>& result) { cleaned(id, result); };
  const bool waits = store.clean_held(id, rule, std::move(done));
  if (waits && std::ranges::find(uncleaned_, id) == uncleaned_.end()) uncleaned_.push_back(id);
  if (store.held_start(id).next_offset != first || store.start(id).index > replica.core().start_index())
    start_moved(replica);
  replica.state.machine.log_compacted(store.clean_below(id));
}

// The logs that wait have their steps in turn.
void LogUpkeep::cleaned(LogId id, const Result<void, storage::Error>& result) {
  Replica* replica = shard_.find(id);
  if (replica != nullptr && !replica->state.damaged) {
    start_moved(*replica);
    if (!result && result.error().code != storage::ErrorCode::kNoSpace)
      shard_.repairs.cannot_read(*replica, result.error());
    if (std::ranges::find(uncleaned_, id) == uncleaned_.end()) uncleaned_.push_back(id);
  }
  while (!uncleaned_.empty() && !shard_.store->is_cleaning_held() && !shard_.loop.is_disk_stalled()) {
    Replica* next = shard_.find(uncleaned_.front());
    uncleaned_.pop_front();
    if (next == nullptr || next->state.damaged) continue;
    if (const auto rule = hold_rule(*next)) clean(*next, *rule);
  }
}

void LogUpkeep::start_moved(Replica& replica) {
  const LogStart start = shard_.store->start(replica.id());
  const bool is_cut = start.index > replica.core().start_index();
  if (is_cut) shard_.loop.step(replica, raft::LogStartMoved{start.index, start.term});
  replica.state.machine.log_start_moved(shard_.store->held_start(replica.id()));
  if (is_cut) shard_.rooms.log_start_moved(replica);
}

Offset LogUpkeep::held_only_below(const Replica& replica) const {
  const auto rule = hold_rule(replica);
  return rule && shard_.store->has_held(replica.id()) ? shard_.store->expired_below(replica.id(), *rule)
                                                      : Offset(0);
}

bool LogUpkeep::awaits_cleaning(const Replica& replica) const {
  if (shard_.rooms.room_of(replica.core().self()) < DiskRoom::kReserve) return false;
  const auto rule = hold_rule(replica);
  return rule && rule->holding.takes_more &&
         shard_.store->has_many_spent_commands(replica.id(), rule->state_bytes);
}

}  // namespace kontiki::multiraft
