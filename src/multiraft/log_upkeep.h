// LogUpkeep: visits the replicas of a shard in rounds. It saves snapshots, applies retention and starts
// compactions. One of the ShardParts.
#pragma once

#include "base/settled_clock.h"
#include "multiraft/replica.h"

#include <cstdint>
#include <deque>
#include <optional>
#include <unordered_map>
#include <unordered_set>
#include <vector>

namespace kontiki::multiraft {

class LogUpkeep {
 public:
  explicit LogUpkeep(ShardParts& shard);

  WallAhead wall_ahead();
  // Once in each upkeep: fixes the time that retention uses until the next one.
  void read_clock(std::int64_t now_us) { retention_now_ms_ = now_us / 1000 + wall_ahead().expiring_ms; }
  // Snapshots lose what they have of deleted records within this time.
  void set_erase_ms(std::int64_t ms) { erase_ms_ = ms; }
  // Visits the next replicas of the round.
  void visit_next_replicas();

  // A start would replay these bytes. Saves a snapshot when they are many.
  void count_applied(Replica& replica, std::size_t bytes);
  // A start need not replay the applied entries of this replica any more.
  void forget_applied(Replica& replica);
  // Both return false if nothing is new, or if the snapshot has to wait.
  bool save_snapshot(Replica& replica);
  bool save_anew(Replica& replica, const storage::Error& error);
  // See Replica::would_free_more().
  bool would_free_more(const Replica& replica, Offset keep_from, Offset finished_below) const;
  // See Replica::expired_within().
  storage::Expired expired_within(const Replica& replica, const ExpiryLimits& limits) const;
  // See Replica::held_only_below() and awaits_cleaning().
  Offset held_only_below(const Replica& replica) const;
  bool awaits_cleaning(const Replica& replica) const;
  // The replicas of this log have one earliest offset.
  static bool shares_start(const Replica& replica) { return retention_of(replica).agreed_below.has_value(); }
  // Tells the core and the state machine where the store's log begins now.
  void start_moved(Replica& replica);

 private:
  static storage::Retention retention_of(const Replica& replica);
  void renew_old_snapshots();
  bool is_snapshot_due(const Replica& replica) const;
  bool retain(Replica& replica, bool may_save = true);
  storage::Expired expired_by(const Replica& replica, const storage::Retention& retention) const;
  storage::CompactionReach reach_of(const CompactionRule& rule) const;
  bool compact(Replica& replica, bool may_complete);
  // log_upkeep_held.cc
  std::optional<storage::HoldRule> hold_rule(const Replica& replica) const;
  bool hold(Replica& replica, bool may_save);
  void clean(Replica& replica, const storage::HoldRule& rule);
  void cleaned(LogId id, const Result<void, storage::Error>& result);

  ShardParts& shard_;
  SettledClock settled_clock_;
  std::int64_t retention_now_ms_ = 0;
  std::optional<std::int64_t> erase_ms_;
  std::int64_t renewal_due_us_;
  std::vector<LogId> upkeep_queue_;  // the rest of this round
  bool first_round_ = true;
  std::size_t replay_bytes_ = 0;  // Invariant: the sum of bytes_since_snapshot of all replicas
  // Logs are compacted in turn. These logs wait until a whole round has started no compaction.
  std::unordered_set<LogId> had_compaction_;
  bool began_compaction_ = false;  // in this round
  // The compaction of these logs failed, and pauses until the given time.
  std::unordered_map<LogId, std::int64_t> compacted_from_us_;
  std::deque<LogId> uncleaned_;  // their held segments wait for the store's cleaner; each is here once
};

}  // namespace kontiki::multiraft
