#include "multiraft/log_upkeep.h"

#include "base/log.h"
#include "base/prng.h"
#include "multiraft/saved_members.h"
#include "multiraft/shard_parts.h"

#include <algorithm>
#include <functional>
#include <limits>
#include <utility>
#include <vector>

namespace kontiki::multiraft {
namespace {

constexpr std::size_t kUpkeepReplicasMin = 64;    // looked after in one upkeep
constexpr std::size_t kUpkeepRounds = 16;         // all replicas are looked after in about so many upkeeps
constexpr std::size_t kUpkeepSavesMax = 4;        // each is a file and its syncs, and the shard waits for one
constexpr std::size_t kReplayPerLog = 4;          // less would have busy replicas saved all the time
constexpr std::size_t kSaveBytesMin = 64u << 10;  // applied since the last snapshot: less is not worth a file
constexpr std::int64_t kCompactionPauseUs = 300'000'000;  // after one that the disk did not allow
constexpr std::int64_t kDeletionsPauseMsMin = 60'000;
constexpr std::int64_t kFirstRenewalUs = 300'000'000;

// Takes the logs of one upkeep from the queue. Only the first few of them may save, so their order changes: half of the
// time the largest come first, since they free most room, and otherwise chance decides.
std::vector<LogId> next_in_turn(ShardParts& shard, std::vector<LogId>& queue, std::size_t count) {
  Prng prng(static_cast<std::uint64_t>(shard.clock.monotonic_us()));
  const bool is_by_size = prng.chance(1, 2);
  std::vector<std::pair<std::uint64_t, LogId>> ranked;
  for (; ranked.size() < count && !queue.empty(); queue.pop_back())
    if (const Replica* replica = shard.find(queue.back()))
      ranked.emplace_back(is_by_size ? replica->size_bytes() : prng.next(), queue.back());
  std::ranges::sort(ranked, std::greater());
  std::vector<LogId> ids;
  for (const auto& [rank, id] : ranked) ids.push_back(id);
  return ids;
}

// A topic with a longest lag loses its deletions also if nothing more is written. Each try reads the whole log, and a
// replica that is down makes it fail, so the tries are half of that lag apart.
bool has_overdue_deletions(const CompactionRule& rule, const storage::CompactionShare& share,
                           std::int64_t now_ms) {
  if (rule.lag_max_ms == std::numeric_limits<std::int64_t>::max()) return false;
  if (!share.deletions_since_ms || now_ms - *share.deletions_since_ms <= rule.deletions_stay_ms) return false;
  return !share.read_ms || now_ms - *share.read_ms > std::max(rule.lag_max_ms / 2, kDeletionsPauseMsMin);
}

}  // namespace

storage::Retention LogUpkeep::retention_of(const Replica& replica) {
  storage::Retention retention = replica.retention();
  retention.below = replica.state.machine.deleted_below();
  replica.state.machine.adjust(retention);
  return retention;
}

LogUpkeep::LogUpkeep(ShardParts& shard)
    : shard_(shard),
      settled_clock_(shard.options.clock_window_ms, shard.options.known_time_ms, shard.clock.wall_ms(),
                     shard.clock.monotonic_us() / 1000),
      renewal_due_us_(shard.clock.monotonic_us() + kFirstRenewalUs) {}

void LogUpkeep::count_applied(Replica& replica, std::size_t bytes) {
  replica.state.bytes_since_snapshot += bytes;
  replay_bytes_ += bytes;
  if (replica.state.bytes_since_snapshot >= shard_.options.snapshot_bytes) save_snapshot(replica);
}

void LogUpkeep::forget_applied(Replica& replica) {
  replay_bytes_ -= std::exchange(replica.state.bytes_since_snapshot, 0);
}

WallAhead LogUpkeep::wall_ahead() {
  return settled_clock_.look(shard_.clock.wall_ms(), shard_.clock.monotonic_us() / 1000);
}

void LogUpkeep::visit_next_replicas() {
  // Who could not be started yet, since the disk did not read, may be in doubt.
  if (shard_.complete && shard_.recovered.empty() && shard_.store->set_aside() &&
      shard_.repairs.replicas_in_doubt() == 0) {
    log(LogLevel::kInfo, "shard {}: all damaged data has been replaced from the other brokers",
        shard_.number);
    shard_.store->drop_set_aside();
  }
  if (upkeep_queue_.empty()) {
    if (!std::exchange(began_compaction_, false) && !shard_.store->is_compacting()) had_compaction_.clear();
    std::erase_if(compacted_from_us_,
                  [&](const auto& paused) { return paused.second <= shard_.clock.monotonic_us(); });
    for (const auto& [id, replica] : shard_.replicas) upkeep_queue_.push_back(id);
    renew_old_snapshots();
  }
  const std::size_t share = std::max(kUpkeepReplicasMin, shard_.replicas.size() / kUpkeepRounds);
  std::size_t saves = 0, saves_to_cut = 0, completed = 0;
  for (const LogId id : next_in_turn(shard_, upkeep_queue_, share)) {
    Replica* replica = shard_.find(id);
    if (replica == nullptr || replica->state.damaged) continue;
    if (saves < kUpkeepSavesMax && is_snapshot_due(*replica)) {
      save_snapshot(*replica);
      ++saves;
    }
    if (retain(*replica, saves_to_cut < kUpkeepSavesMax)) ++saves_to_cut;
    if (hold(*replica, saves_to_cut < kUpkeepSavesMax)) ++saves_to_cut;
    if (compact(*replica, completed < kUpkeepSavesMax)) ++completed;
  }
  if (upkeep_queue_.empty() && (shard_.complete || shard_.recovered.empty())) first_round_ = false;
  shard_.store->upkeep();  // last: it may take room, and what went before gives some back
}

// After a start all logs are cut first as far as they can be: a disk that was full has no room before.
// Not while the state is ahead of the log, as it is after a leader's snapshot: the configurations in between,
// which must be saved with it, are yet to come.
bool LogUpkeep::save_snapshot(Replica& replica) {
  if (replica.state.snapshot_under_way || replica.state.applied <= replica.state.snapshot_applied)
    return false;
  if (replica.state.applied > replica.core().commit()) return false;
  if (first_round_ || shard_.loop.is_disk_stalled()) return false;
  replica.state.snapshot_under_way = true;
  replica.state.is_snapshot_old = false;
  forget_applied(replica);
  const LogId id = replica.id();
  const Index applied = replica.state.applied;
  const Slice state = state_to_save(replica, replica.state.machine.snapshot(), applied);
  replica.state.state_mib = static_cast<std::uint16_t>(state.size() >> 20);
  shard_.store->save_snapshot(id, applied, state, [this, id, applied] {
    Replica* saved = shard_.find(id);
    if (saved == nullptr) return;
    saved->state.snapshot_under_way = false;
    saved->state.snapshot_applied = applied;
    saved->state.is_snapshot_found = false;
    retain(*saved);
    hold(*saved, false);
  });
  return true;
}

// The file is lost, but what it says is in memory.
bool LogUpkeep::save_anew(Replica& replica, const storage::Error& error) {
  replica.state.snapshot_applied = Index(0);
  if (!save_snapshot(replica)) return false;
  log(LogLevel::kWarning, "{}: {}; it is written anew", replica.state.machine.log_name(), error.message);
  return true;
}

// A snapshot may quote jobs that were deleted since. Retention replaces it when the log's start moves. But jobs leave
// held segments while the start stays, so those logs get a new snapshot twice within the time for erasing.
void LogUpkeep::renew_old_snapshots() {
  if (!erase_ms_) return;
  const std::int64_t now_us = shard_.clock.monotonic_us();
  const std::int64_t next_us = now_us + *erase_ms_ / 2 * 1000;
  renewal_due_us_ = std::min(renewal_due_us_, next_us);
  if (now_us < renewal_due_us_) return;
  renewal_due_us_ = next_us;
  for (const auto& [id, replica] : shard_.replicas) {
    ReplicaState& state = replica->state;
    state.is_snapshot_old = !state.damaged && state.applied > state.snapshot_applied && replica->has_held() &&
                            !state.machine.compaction_rule();
  }
}

// A start applies again what came after the newest snapshots. All replicas together keep that near a few times
// what the write-ahead log may hold: those with more than their share are saved, if their state is not
// larger.
bool LogUpkeep::is_snapshot_due(const Replica& replica) const {
  if (replica.state.is_snapshot_old && replica.state.applied > replica.state.snapshot_applied) return true;
  if (replica.state.snapshot_under_way ||
      replay_bytes_ <= kReplayPerLog * shard_.options.storage.wal_bytes_max)
    return false;
  const std::size_t share = replay_bytes_ / shard_.replicas.size();
  const std::size_t state_bytes = std::size_t{replica.state.state_mib} << 20;
  return replica.state.bytes_since_snapshot >= std::max({share, state_bytes, kSaveBytesMin});
}

// Lets old segments go as far as the newest snapshot covers them; makes a newer one when retention wants
// more. True if that took the disk's time.
bool LogUpkeep::retain(Replica& replica, bool may_save) {
  const storage::Retention retention = retention_of(replica);
  replica.state.has_overdue = false;
  if (!retention.wants_anything()) return false;
  const auto wants_more = [&](Index up_to) {
    return may_save && shard_.store->retention_due(replica.id(), retention, retention_now_ms_, up_to);
  };
  const bool syncs = replica.state.is_snapshot_found && wants_more(Index(0));
  if (syncs) {
    shard_.store->sync_snapshot(replica.id());
    replica.state.is_snapshot_found = false;
  }
  const Index covered = replica.state.is_snapshot_found ? Index(0) : replica.state.snapshot_applied;
  const LogStart start = shard_.store->retain(replica.id(), retention, retention_now_ms_, covered);
  if (start.index > replica.core().start_index()) start_moved(replica);
  if (retention.agreed_below) {
    const storage::Expired expired = expired_by(replica, retention);
    if (expired.start > retention.below || expired.held_below > *retention.agreed_below)
      replica.state.machine.awaits_expiry();
  }
  replica.state.has_overdue = shard_.store->has_overdue(replica.id(), retention, retention_now_ms_);
  const bool saves = !replica.state.is_snapshot_found && wants_more(covered) && save_snapshot(replica);
  return saves || syncs;
}

// A log may have been cut before the replicas shared their start. That alone moves no other replica's start.
storage::Expired LogUpkeep::expired_by(const Replica& replica, const storage::Retention& retention) const {
  std::optional<storage::HoldRule> rule = replica.has_held() ? hold_rule(replica) : std::nullopt;
  if (!rule) rule = {.holding = {}, .wall_ms = retention_now_ms_};
  rule->retention = retention;
  storage::Expired expired = shard_.store->expired(replica.id(), *rule);
  for (Offset* end : {&expired.start, &expired.held_below})
    if (*end > Offset(0) && *end <= replica.first_offset()) *end = Offset(0);
  return expired;
}

storage::Expired LogUpkeep::expired_within(const Replica& replica, const ExpiryLimits& limits) const {
  const storage::Retention retention = retention_of(replica);
  if (replica.state.damaged || !retention.agreed_below) return {};
  return expired_by(replica, limits.narrow(retention, retention_now_ms_));
}

bool LogUpkeep::would_free_more(const Replica& replica, Offset keep_from, Offset finished_below) const {
  const storage::Store& store = *shard_.store;
  const storage::Retention now = retention_of(replica);
  storage::Retention then = now;
  then.keep_from = std::max(now.keep_from, keep_from);
  then.finished_below = std::max(now.finished_below, finished_below);
  if (store.droppable(replica.id(), then, retention_now_ms_) >
      store.droppable(replica.id(), now, retention_now_ms_))
    return true;
  const auto rule = replica.state.machine.compaction_rule();
  return rule && store.compaction_share(replica.id(), {.below = keep_from}).dirty_bytes >
                     store.compaction_share(replica.id(), {.below = rule->below}).dirty_bytes;
}

storage::CompactionReach LogUpkeep::reach_of(const CompactionRule& rule) const {
  storage::CompactionReach reach{.below = rule.below, .is_only_held = true};
  if (rule.lag_ms != 0) reach.newest_ms = retention_now_ms_ - rule.lag_ms;
  return reach;
}

// Begins to, if it is due. Each replica does so for itself: what the state depends on stays. True if that
// took the disk's time.
bool LogUpkeep::compact(Replica& replica, bool may_complete) {
  const auto rule = replica.state.machine.compaction_rule();
  if (!rule || shard_.store->is_compacting()) return false;
  // Half of the longest lag for the segment to be complete, and half for its turn.
  const std::int64_t late_ms = rule->lag_max_ms / 2;
  const std::int64_t steady_ms = shard_.clock.monotonic_us() / 1000;
  // By a clock that is ahead this is too early, which costs nothing but the work.
  const std::int64_t now_ms = steady_ms + wall_ahead().dating_ms;
  const storage::SegmentAge age{std::min(rule->segment_ms, late_ms), late_ms, steady_ms, now_ms};
  const bool completes = may_complete && shard_.store->is_segment_due(replica.id(), age);
  if (completes) shard_.store->complete_segment(replica.id());

  const storage::CompactionReach reach = reach_of(*rule);
  const storage::CompactionShare share = shard_.store->compaction_share(replica.id(), reach);
  const auto all_bytes = static_cast<double>(share.clean_bytes + share.dirty_bytes);
  const bool is_worth_it = static_cast<double>(share.dirty_bytes) >= rule->dirty_share_min * all_bytes;
  const bool is_late = share.dirty_since_ms >= 0 && now_ms - share.dirty_since_ms > late_ms;
  const bool is_due = share.dirty_bytes > 0 && (is_worth_it || is_late);
  if (!is_due && !has_overdue_deletions(*rule, share, retention_now_ms_)) return completes;
  if (had_compaction_.contains(replica.id()) || compacted_from_us_.contains(replica.id())) return completes;
  if (shard_.store->is_cleaning_held(replica.id())) return completes;
  const auto holding = replica.state.machine.holding();
  had_compaction_.insert(replica.id());
  began_compaction_ = true;
  shard_.store->compact(
      replica.id(), reach, now_ms, replica.state.machine.compaction(retention_now_ms_),
      [this, id = replica.id()](const Result<void, storage::Error>& done) {
        Replica* compacted = shard_.find(id);
        if (done && compacted != nullptr)
          compacted->state.machine.log_compacted(shard_.store->clean_below(id));
        if (done) return;
        compacted_from_us_[id] = shard_.clock.monotonic_us() + kCompactionPauseUs;
        if (compacted != nullptr) shard_.repairs.cannot_read(*compacted, done.error());
      },
      holding ? holding->filter : nullptr);
  return completes;
}

}  // namespace kontiki::multiraft
