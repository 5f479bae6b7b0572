// Shard: the replicas of many raft logs on one event loop, as the broker uses them. ready_loop.h describes one
// turn of the loop, and shard_parts.h lists the parts that do the work.
//
// Owned by Node. Everything runs on the shard's executor, without locks. Other shards are reached by posting.
#pragma once

#include "base/histogram.h"
#include "base/settled_clock.h"
#include "env/clock.h"
#include "env/executor.h"
#include "model/finding.h"
#include "multiraft/leadership/leader_table.h"
#include "multiraft/leadership/link_advice.h"
#include "multiraft/options.h"
#include "multiraft/replica.h"
#include "storage/store.h"

#include <cstdint>
#include <memory>
#include <vector>

namespace kontiki::multiraft {

class LeadMoves;
class EntryFetcher;
class Node;

// What it means that nothing is found of a replica that is created.
enum class Origin : std::uint8_t {
  kNew,       // the log is younger than this node's data: there is nothing that could be forgotten
  kFounding,  // all seeds begin the log together; Node::founding() is told of it next
  kLost,      // the log is older: something should be there, so the member is in doubt
};

class Shard {
 public:
  Shard(Node& node, std::size_t number, env::Clock& clock, env::Executor& executor,
        std::unique_ptr<storage::Store> store);
  ~Shard();

  std::size_t number() const;
  env::Executor& executor();
  const LeaderTable& leaders() const;
  Findings& findings();

  // Starts this node's member of a log: from what the store recovered, or empty. `self` is the member's id
  // in `configuration` (the broker id, or the seed slot in the metadata log), which is that of the log's
  // creation: what became of it since stands in the log and its snapshot. Not while is_leaving(). The state
  // machine gets its newest snapshot by restore() before this returns. Where the data is damaged, or lost,
  // the member starts empty and in doubt, and is repaired by its peers. Errors: the disk cannot read (kIo,
  // kFormat).
  Result<Replica*, storage::Error> create_replica(LogId id, NodeId self, const Configuration& configuration,
                                                  StateMachine& machine, Origin origin,
                                                  const Membership& membership = {});
  // All replicas that there should be are created, but for orphans() that could not be read: once these are,
  // what is not in doubt any more needs no spare copy.
  void replicas_complete();
  // Stops the member and deletes its data. The Replica* is dead after this.
  void remove_replica(LogId id);
  // Its removal is not durable yet.
  bool is_leaving(LogId id) const;
  Replica* find(LogId id);
  // The log is gone from the cluster: its leader need not be remembered. Requires that it belongs to this shard.
  void forget_leader(LogId id);
  // Replicas whose data was found at start and that nobody has created yet, e.g. of topics deleted meanwhile.
  std::vector<LogId> orphans() const;
  bool is_orphan(LogId id) const;

  // This shard's own link to the node stands.
  bool reaches(NodeId node) const;
  // Connections with the node are made, but the link does not stand in both directions.
  bool is_half_open(NodeId node) const;
  // The bytes that this shard's present connections with the node have carried, in both directions.
  std::uint64_t carried_bytes(NodeId node) const;
  void follow_links(LinkAdvice advice);
  // As Node::call(), over that link. `done` runs on this shard.
  void call(NodeId node, const Slice& request, std::int64_t timeout_us, CallDone done);

  // Replaces NodeOptions::learner_bytes_per_second, the rate of all shards together.
  void set_learner_bytes_per_second(std::size_t rate);
  bool is_disk_full(NodeId broker) const;  // it takes no messages of producers, as far as this shard knows
  // See storage::Store::write_notes() and mark_flushes().
  void write_wal_notes();
  void mark_flushes();
  // See storage::Store::set_erase_ms().
  void set_erase_ms(std::int64_t ms);
  // The operator accepts that acknowledged entries are lost (docs/design/repair.md). Before any replica is created.
  // `on_mixed` runs at most once, on this shard: when the copies of a log differ, or one is missing.
  void accept_old_copy(env::Task on_mixed);
  EntryFetcher& entry_fetcher();
  storage::Stats storage_stats() const;
  std::size_t replica_count() const;
  std::size_t replicas_in_doubt() const;
  // A flush or a shard of this broker has been stuck for so long; 0 below five seconds.
  std::int64_t stalled_us() const;
  bool hangs() const;  // for ten seconds
  // For the operator: duration of the WAL's flushes, and from proposal to applied.
  const Histogram& flush_times() const;
  const Histogram& commit_times() const;

  // What the wall clock says, where something is deleted by it, now or later.
  WallAhead wall_ahead();

  // Stops ticking, moves committed entries to segments; for a clean stop.
  void close();

  // For the other classes of this module.
  void start();
  ShardParts& parts() { return *parts_; }

 private:
  void upkeep();
  void watch_stalls(std::int64_t now_us);
  void leave_if_stalled();

  std::unique_ptr<ShardParts> parts_;
  std::unique_ptr<LeadMoves> moves_;
  env::TimerId upkeep_timer_ = env::TimerId::kNone;
};

}  // namespace kontiki::multiraft
