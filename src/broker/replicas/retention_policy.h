// RetentionPolicy: decides which records of one partition must stay, and which may be deleted or compacted.
// multiraft::LogUpkeep asks it in each round, and the storage carries the decision out.
//
// It owns the topic's settings for compaction and segments, a queue's --keep, and the times at which jobs have ended. It reads all
// else from the applied state. It is part of a PartitionHost, and is used only on that shard.
#pragma once

#include "base/lazy.h"
#include "broker/replicas/local_retention.h"
#include "broker/replicas/partition_context.h"
#include "broker/replicas/shared_start.h"
#include "partition/recent_ends.h"

#include <cstdint>
#include <memory>
#include <optional>

namespace kontiki::broker {

class RetentionPolicy {
 public:
  explicit RetentionPolicy(const PartitionContext& host) : host_(host) {}

  // Also tells the replica its limits and the size of its segments.
  void set_settings(const metadata::TopicSettings& settings);
  // Takes only the time for which a queue keeps its finished jobs.
  void set_keep(const metadata::TopicSettings& settings);
  // Forgets when jobs have ended, once that was longer ago than --keep. Reports a batch that compaction cannot read.
  void upkeep();

  // The partition notes in these which jobs an entry finishes. The result is null unless the topic is a queue.
  partition::RecentEnds* ends_to_note();
  // These two carry the ends through a snapshot.
  const partition::RecentEnds& ends() const { return rare_->ends; }
  void restore(partition::RecentEnds ends);

  // Below this offset all share groups of the topic have finished all records, by what is committed.
  Offset unfinished_from() const;
  // A queue keeps the jobs that have ended since this time. Returns 0 if it has no limit.
  std::int64_t kept_since_ms() const;
  // Returns the jobs that have ended within --keep, whenever they were added. The result is valid within this task.
  partition::RecentEnds::Since kept_ends() const;
  // Returns true if the records that wait stay in held segments, so that nobody has to copy them to the log's end.
  bool holds_segments() const;
  // The leader finishes the jobs that are older than retention.ms.
  bool expires_jobs_itself() const;
  // No record below this offset has yet to be moved.
  Offset to_be_moved_from() const;
  // Local retention of a tiered partition would take more if the records below `end` were uploaded.
  bool awaits_upload(Offset end) const;

  // These three serve the agreement on the partition's start. The replica that asks has a log of `asker_bytes`.
  multiraft::ExpiryLimits limits(std::uint64_t asker_bytes) const;
  // Returns the command that expires the records below `offset`, as far as the applied state can do without them.
  partition::ExpireRecords expiry_below(Offset offset) const;
  SharedStart& shared_start() { return rare_.edit().shared_start; }

  // multiraft::StateMachine explains these.
  void adjust(storage::Retention& retention) const;
  std::optional<storage::Holding> holding() const;
  std::optional<multiraft::CompactionRule> compaction_rule() const;
  std::unique_ptr<storage::Compaction> compaction(std::int64_t wall_ms);

 private:
  // Only queues, compacted or tiered topics, and topics with their own segment.ms have any of this for long.
  struct Rare {
    std::optional<multiraft::CompactionRule> compacted;
    std::int64_t segment_ms = metadata::TopicSettings().segment_ms;
    // A queue keeps a job for so long after its end. A negative time is no limit. Other topics have none.
    std::optional<std::int64_t> keep_ms;
    partition::RecentEnds ends;
    LocalLimits local;
    SharedStart shared_start;
    // A compaction notes here the last offset of the newest batch that it cannot read.
    std::shared_ptr<std::optional<Offset>> unreadable;
  };

  const partition::Partition& state() const { return host_.partition(); }
  const metadata::QueueSettings& queue() const { return host_.queue_settings(); }
  // A group that reads the topic has not begun here, so no record is finished.
  bool awaits_group() const;
  bool keeps_unfinished() const;
  void report_unreadable_batch();
  void adjust_for_jobs(storage::Retention& retention) const;
  // The replica drops no record before the log has moved the start past it.
  bool shares_start() const;
  void adjust_for_shared_start(storage::Retention& retention) const;

  const PartitionContext& host_;
  Lazy<Rare> rare_;
};

}  // namespace kontiki::broker
