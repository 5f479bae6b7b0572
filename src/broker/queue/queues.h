// Queues: owns the leader's work for the partitions of one shard: a ShareHost from a partition's first share group
// on, and a RecordMover from its first record to be moved. Both go when the lead ends. Each replica of a queue has
// JobIds, so that a new leader has them already. A part of the shard.
#pragma once

#include "broker/queue/job_memory.h"
#include "broker/queue/split_keys.h"
#include "broker/replicas/queue_events.h"
#include "kafka/error.h"
#include "model/ids.h"
#include "partition/command.h"
#include "share/progress_notes.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

namespace kontiki::broker {

class JobIds;
class JobWaits;
class LetterOrigins;
class RecordMover;
class Scheduler;
class ShardContext;
struct QueueTally;

class Queues final : public QueueEvents {
 public:
  explicit Queues(ShardContext& shard);
  ~Queues();

  // Gives each share group that reads the topic a window here, if this broker leads. Not while the log applies.
  void begin_holding_groups(PartitionHost& host);
  // Cancels those of the records that still wait. `done` once, as for PartitionHost::delete_records(), with their
  // number. REQUEST_TIMED_OUT also means that an earlier cancellation of one of them is under way.
  using CancelDone = std::move_only_function<void(kafka::ErrorCode, std::size_t)>;
  // `jobs` are delayed jobs in their places, by rising offset.
  void cancel_waiting(PartitionHost& host, partition::CancelRecords cancel, const std::vector<Offset>& jobs,
                      std::int64_t deadline_us, CancelDone done);
  // Finishes the plan's sent_back in its group, and sends the plan's batch, if it has one. `done` once, perhaps before
  // this returns or while the group applies: when the target has the batch. See Letters::prepare_redrive for errors.
  void redrive(PartitionHost& host, partition::MovePlan plan,
               std::move_only_function<void(kafka::ErrorCode)> done);
  RecordMover& mover(PartitionHost& host);  // requires host.serves()
  JobIds& ids(PartitionHost& host);         // requires host.replica()
  // It is null until letter_origins.h sets it. Requires host.serves().
  std::shared_ptr<LetterOrigins>& letter_origins(const PartitionHost& host);

  Scheduler& scheduler() { return *scheduler_; }
  JobWaits& waits() { return *waits_; }
  share::ProgressNotes& progress() { return memory_.progress(); }
  const JobMemory& memory() const { return memory_; }

  // The entries of all indexes of the shard, as each has last reported.
  std::size_t& indexed_jobs() { return indexed_jobs_; }
  std::size_t index_bytes() const;  // an estimate for these entries, and for the indexes of ids
  // Of each queue, since the start. add_queue_usage() drops the queues that are gone.
  std::map<TopicId, std::shared_ptr<QueueTally>>& tallies() { return tallies_; }
  using SubscriptionTallies = std::map<std::pair<TopicId, std::string>, std::shared_ptr<QueueTally>>;
  SubscriptionTallies& subscription_tallies() { return subscription_tallies_; }
  SplitKeys& split_keys() { return split_keys_; }

  // QueueEvents
  void appended(PartitionHost& host, const Slice& batch) override;
  bool applied(PartitionHost& host, const EntryHeader& header) override;
  void groups_changed(PartitionHost& host) override;
  void began_to_serve(PartitionHost& host) override;
  void changed(PartitionHost& host) override;
  void upkeep(PartitionHost& host) override;
  void log_start_moved(PartitionHost& host) override;
  void lead_ended(PartitionHost& host) override;
  void gone(PartitionHost& host) override;
  void delete_below(PartitionHost& host, Offset end, std::int64_t deadline_us,
                    std::move_only_function<void(kafka::ErrorCode)> done) override;
  ShareHost* share(PartitionHost& host) override;
  ShareHost* share_if_any(const PartitionHost& host) override;

 private:
  struct Led {
    std::unique_ptr<ShareHost> share;
    std::shared_ptr<RecordMover> mover;  // its callbacks hold weak pointers
    std::shared_ptr<LetterOrigins> letter_origins;
  };
  Led* find(const PartitionHost& host);
  JobIds* kept_ids(PartitionHost& host);
  void end(LogId partition);
  void drop_ids(LogId partition);

  ShardContext& shard_;
  const std::unique_ptr<Scheduler> scheduler_;
  const std::unique_ptr<JobWaits> waits_;
  JobMemory memory_;
  std::size_t indexed_jobs_ = 0;
  std::map<TopicId, std::shared_ptr<QueueTally>> tallies_;
  SubscriptionTallies subscription_tallies_;
  SplitKeys split_keys_{shard_};
  std::unordered_map<LogId, Led> led_;                      // bounded by the partitions that the shard leads
  std::unordered_map<LogId, std::unique_ptr<JobIds>> ids_;  // bounded by the shard's replicas
};

}  // namespace kontiki::broker
