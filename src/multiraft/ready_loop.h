// ReadyLoop: steps the raft cores of a shard, and makes their effects durable with one fsync for all.
//
//   An event reaches a replica: a message, a proposal, a tick, a finished flush.
//     step()     The core returns effects. carry_out() stages entries and votes in the store, messages in the
//                transport, and commits and role changes as notices of the replica.
//     turn()     Runs once for all events since the last turn. State machines apply the committed entries. All
//                messages for a peer leave together.
//     flush()    Runs right after the messages have left: one write and one fsync.
//     flushed()  Sends the votes and acknowledgements that waited for the disk. The next turn follows.
//
// Messages leave before the log is written, so the disks of the leader and the followers work at the same time.
// One of the ShardParts.
#pragma once

#include "base/histogram.h"
#include "multiraft/flush_pacer.h"
#include "multiraft/peers/frame.h"
#include "multiraft/replica.h"

#include <cstdint>
#include <deque>
#include <optional>
#include <span>
#include <vector>

namespace kontiki::multiraft {

// Work that waits until the next flush is durable.
struct AfterPersist {
  LogId log_id;
  std::uint64_t number = 0;  // of the core's step; 0: none
  std::vector<raft::Message> messages;
  std::optional<SnapshotDone> snapshot;
  bool removed = false;       // the flush removes the replica
  std::uint64_t earlier = 0;  // it also stands for so many steps before `number`
};

class ReadyLoop {
 public:
  explicit ReadyLoop(ShardParts& shard);
  ~ReadyLoop();
  ReadyLoop(const ReadyLoop&) = delete;
  ReadyLoop& operator=(const ReadyLoop&) = delete;

  void receive(std::vector<RaftMessage> messages);
  // Returns false if the core refuses the event. step() first delivers the PeerChanges that the core lacks.
  bool step(Replica& replica, raft::Event event, std::span<const Entry> entries = {});
  bool step_now(Replica& replica, const raft::Event& event, std::span<const Entry> entries);
  void schedule_turn();
  // The Sender reports how much of an append went into its message. The core gets that after the step.
  void report(const raft::Filled& filled) { filled_.push_back(filled); }

  void after_persist(AfterPersist due) { staged_.push_back(std::move(due)); }
  void cancel_after_persist(LogId id);

  // Bytes that were proposed on this shard and are not durable here yet.
  std::size_t unflushed_bytes() const { return proposed_bytes_ + flushing_bytes_; }
  // The age of the running flush; 0 if none runs.
  std::int64_t flush_us() const;
  // A flush has run for a second. Other file operations would block the shard now.
  bool is_disk_stalled() const;
  const Histogram& flush_times() const { return flush_times_; }

 private:
  void turn();
  bool may_flush() const;
  void flush();
  void pause();
  bool is_paused() const { return pause_ != env::TimerId::kNone; }
  void flushed();
  void release_persisted();
  void carry_out(Replica& replica, raft::Effects& effects, std::span<const Entry> entries);
  void await_flush(LogId id, raft::Effects& effects);
  void stage_append(Replica& replica, const raft::AppendRange& range, std::span<const Entry> entries);

  ShardParts& shard_;
  FlushPacer pacer_;
  env::TimerId pause_ = env::TimerId::kNone;  // the next flush and its proposals wait for it
  raft::Effects effects_;                     // scratch of step(), reused
  std::vector<raft::Filled> filled_;          // scratch of step(), reused
  std::vector<AfterPersist> staged_;          // waits for the next flush
  std::vector<AfterPersist> flushing_;        // waits for the running flush
  std::deque<AfterPersist> persisted_;        // is due, in order
  std::size_t proposed_bytes_ = 0;            // wait for the next flush
  std::size_t flushing_bytes_ = 0;            // wait for the running flush
  std::optional<std::int64_t> flush_began_us_;
  bool turn_scheduled_ = false;
  Histogram flush_times_;
};

}  // namespace kontiki::multiraft
