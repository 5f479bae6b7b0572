#include "multiraft/log_upkeep.h"

#include "base/log.h"
#include "multiraft/saved_members.h"
#include "multiraft/shard_parts.h"

#include <algorithm>
#include <utility>

namespace kontiki::multiraft {
namespace {

constexpr std::size_t kUpkeepGroupsMin = 64;      // looked after in one upkeep
constexpr std::size_t kUpkeepRounds = 16;         // all groups are looked after in about so many upkeeps
constexpr std::size_t kUpkeepSavesMax = 4;        // each is a file and its syncs, and the shard waits for one
constexpr std::size_t kReplayPerLog = 4;          // less would have busy groups saved all the time
constexpr std::size_t kSaveBytesMin = 64u << 10;  // applied since the last snapshot: less is not worth a file
constexpr std::int64_t kCompactionPauseUs = 300'000'000;  // after one that the disk did not allow

}  // namespace

LogUpkeep::LogUpkeep(ShardParts& shard)
    : shard_(shard),
      settled_clock_(shard.options.clock_window_ms, shard.options.known_time_ms, shard.clock.wall_ms(),
                     shard.clock.monotonic_us() / 1000) {}

void LogUpkeep::count_applied(Group& group, std::size_t bytes) {
  group.state.bytes_since_snapshot += bytes;
  replay_bytes_ += bytes;
  if (group.state.bytes_since_snapshot >= shard_.options.snapshot_bytes) save_snapshot(group);
}

void LogUpkeep::forget_applied(Group& group) {
  replay_bytes_ -= std::exchange(group.state.bytes_since_snapshot, 0);
}

WallAhead LogUpkeep::wall_ahead() {
  return settled_clock_.look(shard_.clock.wall_ms(), shard_.clock.monotonic_us() / 1000);
}

void LogUpkeep::look_after_groups() {
  // Who could not be started yet, since the disk did not read, may be in doubt.
  if (shard_.complete && shard_.recovered.empty() && shard_.store->set_aside() &&
      shard_.repairs.groups_in_doubt() == 0) {
    log(LogLevel::kInfo, "shard {}: everything that was set aside is replaced", shard_.number);
    shard_.store->drop_set_aside();
  }
  if (upkeep_queue_.empty()) {
    if (!std::exchange(began_compaction_, false) && !shard_.store->is_compacting()) had_compaction_.clear();
    std::erase_if(compacted_from_us_,
                  [&](const auto& paused) { return paused.second <= shard_.clock.monotonic_us(); });
    for (const auto& [id, group] : shard_.groups) upkeep_queue_.push_back(id);
  }
  const std::size_t share = std::max(kUpkeepGroupsMin, shard_.groups.size() / kUpkeepRounds);
  std::size_t saves = 0, saves_to_cut = 0, completed = 0;
  for (std::size_t i = 0; i < share && !upkeep_queue_.empty(); ++i) {
    Group* group = shard_.find(upkeep_queue_.back());
    upkeep_queue_.pop_back();
    if (group == nullptr || group->state.damaged) continue;
    if (saves < kUpkeepSavesMax && is_snapshot_due(*group)) {
      save_snapshot(*group);
      ++saves;
    }
    if (retain(*group, saves_to_cut < kUpkeepSavesMax)) ++saves_to_cut;
    if (compact(*group, completed < kUpkeepSavesMax)) ++completed;
  }
  if (upkeep_queue_.empty() && (shard_.complete || shard_.recovered.empty())) first_round_ = false;
  shard_.store->upkeep();  // last: it may take room, and what went before gives some back
}

// After a start all logs are cut first as far as they can be: a disk that was full has no room before.
// Not while the state is ahead of the log, as it is after a leader's snapshot: the configurations in between,
// which must be saved with it, are yet to come.
bool LogUpkeep::save_snapshot(Group& group) {
  if (group.state.snapshot_under_way || group.state.applied <= group.state.snapshot_applied) return false;
  if (group.state.applied > group.core().commit()) return false;
  if (first_round_ || shard_.loop.is_disk_stalled()) return false;
  group.state.snapshot_under_way = true;
  forget_applied(group);
  const GroupId id = group.id();
  const Index applied = group.state.applied;
  const Slice state = state_to_save(group, group.state.machine.snapshot(), applied);
  group.state.state_mib = static_cast<std::uint16_t>(state.size() >> 20);
  shard_.store->save_snapshot(id, applied, state, [this, id, applied] {
    Group* saved = shard_.find(id);
    if (saved == nullptr) return;
    saved->state.snapshot_under_way = false;
    saved->state.snapshot_applied = applied;
    saved->state.is_snapshot_found = false;
    retain(*saved);
  });
  return true;
}

// The file is lost, but what it says is in memory.
void LogUpkeep::save_anew(Group& group, const storage::Error& error) {
  group.state.snapshot_applied = Index(0);
  if (save_snapshot(group))
    log(LogLevel::kWarning, "group {}: {}; it is written anew", group.id().value, error.message);
}

// A start applies again what came after the newest snapshots. All groups together keep that near a few times
// what the write-ahead log may hold: those with more than their share are saved, if their state is not
// larger.
bool LogUpkeep::is_snapshot_due(const Group& group) const {
  if (group.state.snapshot_under_way || replay_bytes_ <= kReplayPerLog * shard_.options.storage.wal_bytes_max)
    return false;
  const std::size_t share = replay_bytes_ / shard_.groups.size();
  const std::size_t state_bytes = std::size_t{group.state.state_mib} << 20;
  return group.state.bytes_since_snapshot >= std::max({share, state_bytes, kSaveBytesMin});
}

// Lets old segments go as far as the newest snapshot covers them; makes a newer one when retention wants
// more. True if that took the disk's time.
bool LogUpkeep::retain(Group& group, bool may_save) {
  storage::Retention retention = group.state.retention;
  retention.below = group.state.machine.deleted_below();
  if (!retention.wants_anything()) return false;
  const auto wants_more = [&](Index up_to) {
    return may_save && shard_.store->retention_due(group.id(), retention, retention_now_ms_, up_to);
  };
  const bool syncs = group.state.is_snapshot_found && wants_more(Index(0));
  if (syncs) {
    shard_.store->sync_snapshot(group.id());
    group.state.is_snapshot_found = false;
  }
  const Index covered = group.state.is_snapshot_found ? Index(0) : group.state.snapshot_applied;
  const LogStart start = shard_.store->retain(group.id(), retention, retention_now_ms_, covered);
  if (start.index > group.core().start_index()) {
    shard_.loop.step(group, raft::LogStartMoved{start.index, start.term});
    group.state.machine.log_start_moved(start);
  }
  const bool saves = !group.state.is_snapshot_found && wants_more(covered) && save_snapshot(group);
  return saves || syncs;
}

// Begins to, if it is due. Each replica does so for itself: what the state depends on stays. True if that
// took the disk's time.
bool LogUpkeep::compact(Group& group, bool may_complete) {
  const auto rule = group.state.machine.compaction_rule();
  if (!rule || shard_.store->is_compacting()) return false;
  // Half of the longest lag for the segment to be complete, and half for its turn.
  const std::int64_t late_ms = rule->lag_max_ms / 2;
  const std::int64_t age_ms = std::min(rule->segment_ms, late_ms);
  const std::int64_t steady_ms = shard_.clock.monotonic_us() / 1000;
  const bool completes = may_complete && shard_.store->is_segment_due(group.id(), age_ms, steady_ms);
  if (completes) shard_.store->complete_segment(group.id());

  storage::CompactionReach reach{.below = rule->below};
  if (rule->lag_ms != 0) reach.newest_ms = retention_now_ms_ - rule->lag_ms;
  const storage::CompactionShare share = shard_.store->compaction_share(group.id(), reach);
  const auto all_bytes = static_cast<double>(share.clean_bytes + share.dirty_bytes);
  const bool is_worth_it = static_cast<double>(share.dirty_bytes) >= rule->dirty_share_min * all_bytes;
  // By a clock that is ahead this is too early, which costs nothing but the work.
  const std::int64_t now_ms = steady_ms + wall_ahead().dating_ms;
  const bool is_late = share.dirty_since_ms >= 0 && now_ms - share.dirty_since_ms > late_ms;
  if (share.dirty_bytes == 0 || !(is_worth_it || is_late)) return completes;
  if (had_compaction_.contains(group.id()) || compacted_from_us_.contains(group.id())) return completes;
  had_compaction_.insert(group.id());
  began_compaction_ = true;
  shard_.store->compact(group.id(), reach, now_ms, group.state.machine.compaction(retention_now_ms_),
                        [this, id = group.id()](const Result<void, storage::Error>& done) {
                          Group* compacted = shard_.find(id);
                          if (done && compacted != nullptr)
                            compacted->state.machine.log_compacted(shard_.store->clean_below(id));
                          if (done) return;
                          compacted_from_us_[id] = shard_.clock.monotonic_us() + kCompactionPauseUs;
                          if (compacted != nullptr) shard_.repairs.cannot_read(*compacted, done.error());
                        });
  return completes;
}

}  // namespace kontiki::multiraft
