// PartitionHost: one partition on this broker. It holds the state machine of the replica, and the batches and
// commands that it has proposed. Its parts are a PartitionReader, a ProduceQueue, an OffsetSkip and a RetentionPolicy.
#pragma once

#include "base/lazy.h"
#include "base/queue.h"
#include "broker/intake/check_list.h"
#include "broker/replicas/move_answer.h"
#include "broker/replicas/offset_skip.h"
#include "broker/replicas/partition_context.h"
#include "broker/replicas/partition_reader.h"
#include "broker/replicas/produce_queue.h"
#include "broker/replicas/producer_order.h"
#include "broker/replicas/retention_policy.h"
#include "broker/shard/deadlines.h"
#include "metadata/command.h"
#include "partition/partition.h"
#include "partition/tries/try_log.h"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::broker {

class ShareHost;
struct ShareMetrics;
namespace intake {
struct Accepted;
struct Arrival;
struct Budget;
struct Refusal;
}  // namespace intake

class PartitionHost final : public PartitionContext {
 public:
  PartitionHost(ShardContext& shard, LogId log_id, TopicPartition name,
                const metadata::TopicSettings& settings);
  ~PartitionHost() override;

  bool serves() const override {
    return leads() && led_term_ == replica_->term() && partition_.can_produce();
  }
  // For a Cursor or a TimeLookup.
  PartitionLog partition_log() const { return reader_.partition_log(); }
  Offset log_start() const override { return reader_.log_start(); }

  // Appends a batch as a producer sent it, in bytes that nobody else reads: it is stamped there. `done` once,
  // perhaps before this returns: when the batch is committed, or refused. Batches are appended in the order
  // of the calls. While the replica takes no more, they wait here, at most until `deadline_us` (monotonic).
  void produce(const Slice& batch, std::int64_t deadline_us, ProduceDone done) {
    produce_queue_.add({batch, deadline_us, std::move(done)});
  }
  // The batches of transactions go in there.
  ProduceQueue& produce_queue() { return produce_queue_; }

  // Fetch, ListOffsets and OffsetForLeaderEpoch, and the requests that wait for records.
  PartitionReader& reader() { return reader_; }

  // What the leader does for share groups; null unless serves().
  ShareHost* share();
  ShareHost* share_if_any();  // likewise, and while nobody has shared it
  const metadata::GroupSubscriptions& subscriptions() const override;
  // How long the longest lock of a record lasts; 0: none is locked.
  std::int64_t share_lock_ms() const;
  // How far a share group is; none: it has not begun here. Of what is committed.
  struct ShareProgress {
    Offset start;
    std::int64_t lag = 0;
  };
  std::optional<ShareProgress> share_progress(std::string_view group) const;
  const metadata::QueueSettings& queue_settings() const override { return rare_->queue; }
  // From this offset on, no record has a time in its headers, is moved here or belongs to a transaction.
  Offset plain_from() const { return rare_->plain_from; }
  // While a batch is being proposed: its base offset, if its records are known to have no ids.
  Offset batch_without_ids() const { return rare_->batch_without_ids; }
  const RetentionPolicy& retention_policy() const { return retention_; }
  SharedStart& shared_start() { return retention_.shared_start(); }
  const partition::TryLog& tries() const { return rare_->tries; }
  // The JobMemory makes room with these three.
  partition::TryLog& tries_to_shrink() { return rare_.edit().tries; }
  share::JobNotes& notes_to_shrink() { return partition_.notes_to_shrink(); }
  void keep_verdicts(std::size_t ranges) { partition_.keep_verdicts(ranges); }
  partition::ClosedCalls take_closed_calls() { return partition_.take_closed_calls(); }
  // Those who wait for this partition look at it again.
  void wake() { reader_.wake(); }
  // Appends a batch that another partition moves here, unless the log has it. `done` once, perhaps before this
  // returns or while the group applies.
  void take_moved(const Slice& batch, MoveDone done);
  // The first offset that the share group has not finished, by what is committed; the log's start if it has not begun.
  Offset share_start(std::string_view group) const;
  void count(ShareMetrics& metrics) const;  // adds to the gauges

  // Deletes the records below `offset`, or all committed ones (kAllRecords), on every replica. `done` once,
  // perhaps before this returns, with the log's start after it: when the deletion is committed, refused, or
  // not committed by `deadline_us` (monotonic); then it may still happen.
  static constexpr Offset kAllRecords{-1};
  using DeleteDone = std::move_only_function<void(kafka::ErrorCode, Offset log_start)>;
  void delete_records(Offset offset, std::int64_t deadline_us, DeleteDone done);

  // `done` once, perhaps before this returns; after the deadline the command may still be carried out.
  // False if it was not proposed.
  using CommandDone = std::move_only_function<void(kafka::ErrorCode)>;
  bool propose(const partition::Command& command, std::int64_t deadline_us, CommandDone done,
               multiraft::Urgency urgency = multiraft::Urgency::kNormal);

  // Raises the log's end to `end` by a gap. Requires serves(); not while the log applies. The partition serves nobody
  // meanwhile, as during an election. `done` runs once, and later.
  void skip_to(Offset end, CommandDone done);

  // partition_unique.cc
  void forget_expired_ids();
  void forget_ended_batches();
  bool knows_token(const partition::IdHash& token) const;  // of an applied or a pending batch
  bool is_id_taken(const partition::IdHash& id) const;  // by a job that keeps it until its start or its end

  // partition_copy.cc
  bool is_copy() const override { return copy_role_ != CopyRole::kNone && !partition_.copy().is_promoted(); }
  bool takes_copied() const override { return copy_role_ == CopyRole::kFollows && is_copy(); }
  // The first entries of a request wait for those of earlier requests, since they depend on the applied state.
  bool is_ready_for_copied(bool is_first) const;
  // Requires serves() and takes_copied(). False if nothing was proposed. Otherwise `done` runs once, and later.
  bool propose_copied(std::span<const multiraft::Proposal> entries, ProduceDone done);

  // ReplicaHost
  void set_settings(const metadata::TopicSettings& settings) override;
  void gone(kafka::ErrorCode why) override;
  // Proposes what the partition has to say on its own (expiry of producers).
  void upkeep(std::int64_t steady_ms) override;
  void tell(const TransactionEvent& event, ToldDone done) override;
  const Participation* participation() const override { return &partition_.transactions().known(); }

  // multiraft::StateMachine
  void apply(std::span<const Entry> entries) override;
  void role_changed(const raft::RoleChange& change) override;
  Slice snapshot() const override;
  bool restore(const Slice& snapshot) override;
  bool can_restore(const Slice& snapshot) const override;
  Offset deleted_below() const override { return partition_.deleted_below(); }
  void adjust(storage::Retention& retention) const override { retention_.adjust(retention); }
  void awaits_expiry() override;
  bool log_discarded() override;
  std::optional<storage::Holding> holding() const override { return retention_.holding(); }
  std::optional<multiraft::CompactionRule> compaction_rule() const override {
    return retention_.compaction_rule();
  }
  std::unique_ptr<storage::Compaction> compaction(std::int64_t wall_ms) override {
    return retention_.compaction(wall_ms);
  }
  void log_compacted(Offset below) override { partition_.log_compacted(below); }
  std::optional<Slice> stand_in(const EntryHeader& lost) const override;
  bool holds_messages() const override { return true; }
  void log_start_moved(const LogStart& start) override;

 private:
  using Progress = ProduceProgress;
  // A batch that was proposed here.
  struct Pending {
    Index index;
    Term term;
    Offset base_offset;
    std::int64_t log_append_time_ms;
    BatchSequence sequence;
    ProduceDone done;
  };
  // A retry of a batch that is not committed yet.
  struct Repeat {
    Offset base_offset;
    Offset last_offset;
    std::int64_t log_append_time_ms;
    ProduceDone done;
  };
  // A command that was proposed here, and for which somebody waits.
  struct Commanded {
    Index index;
    Term term;
    Deadlines::Id deadline;
    CommandDone done;
  };
  // By this shard's metadata.
  enum class CopyRole : std::uint8_t { kNone, kFollows, kStopped, kPromoted };
  void follow_copy_role();
  void promote();
  void promote_in(std::int64_t delay_us);  // if that is due
  bool refuses_writes() const override { return is_copy() && copy_role_ != CopyRole::kPromoted; }

  ProducerOrder::Now order_now() const;
  void note_refused(const BatchSequence& batch) override { order_.note_refused(batch, order_now()); }
  bool must_wait(const Slice& batch, bool lacks_earlier);

  bool has_room() const override { return !replica_->is_busy() && !replica_->is_disk_behind(); }
  Progress try_produce(QueuedBatch& next) override;
  void refuse(const partition::Admission& admission, const BatchSequence& sequence, ProduceDone done);
  Progress propose(const Slice& batch, const partition::Admission& admission, ProduceDone& done,
                   const partition::UniqueJobs* jobs = nullptr,
                   const partition::JoinJobBatches* joins = nullptr,
                   const partition::AnnounceChildren* children = nullptr);
  // The topic is a queue, or a restore is about to make it one.
  bool takes_steps() const;
  // partition_intake.cc
  intake::Arrival arrival(intake::Origin origin) const;
  intake::Budget unpacking_budget() const;
  Progress take_in(const Slice& batch, partition::Admission admission, intake::Origin origin,
                   std::int64_t deadline_us, ProduceDone& done);
  void change_settings(metadata::SetTopicConfigs change);
  Progress refuse_timestamps(QueuedBatch& next, const partition::Admission& refused);
  Progress refuse(const Slice& batch, intake::Refusal refusal, ProduceDone& done);
  // partition_unique.cc
  Progress propose_unique(intake::Accepted& accepted, std::int64_t deadline_us, ProduceDone& done);
  Progress answer_retry_with_repeats(QueuedBatch& next, const partition::Admission& stored);
  // Answers when that command is committed.
  Progress answer_behind(const partition::UniqueJobs& jobs, const Slice& batch, std::int64_t deadline_us,
                         ProduceDone done);
  void settle(const EntryHeader& applied);
  void settle_repeats();
  void settle_commands(const EntryHeader& applied);
  void command_late(Index index, Term term);
  void finish(Commanded command, kafka::ErrorCode error);
  void fail_all(kafka::ErrorCode error);
  void set_queue_settings(const metadata::QueueSettings& settings);
  ProduceResult success(Offset base_offset, std::int64_t log_append_time_ms) const;
  ProduceResult failure(kafka::ErrorCode error, std::string message = {}) const override;
  Term led_term() const override { return led_term_; }
  bool has_pending() const override { return !pending_.empty(); }
  void post(env::Task task) override;
  void after(std::int64_t delay_us, env::Task task) override;
  env::Task while_here(env::Task task);

  Term led_term_;  // that the partition was told to lead in, or 0; raft may know better already
  ProducerOrder order_;

  Queue<Pending> pending_;  // Invariant: indexes rise; bounded by the replica's uncommitted bytes
  intake::CheckList checks_;
  // The two members behind it use its padding.
  [[no_unique_address]] PartitionReader reader_{*this};
  CopyRole copy_role_ = CopyRole::kNone;
  bool is_promoting_ = false;  // the command is on its way
  RetentionPolicy retention_{*this};
  OffsetSkip skip_{*this};
  ProduceQueue produce_queue_{*this};

  // What only few partitions have at a time.
  struct Rare {
    std::vector<Commanded> commands;  // Invariant: indexes rise; bounded by the shard's budget for requests
    // The shard's budget for requests bounds these.
    Queue<Repeat> repeats;
    metadata::QueueSettings queue;
    partition::TryLog tries;
    Offset plain_from = share::kOffsetMax;  // known only while this leads, with the same settings
    Offset batch_without_ids = kNoOffset;
    bool awaits_settings = false;  // a check needs newer metadata, and batches wait for it

    bool is_empty() const {
      return commands.empty() && repeats.empty() && queue == metadata::QueueSettings();
    }
  };
  Lazy<Rare> rare_;
};

}  // namespace kontiki::broker
