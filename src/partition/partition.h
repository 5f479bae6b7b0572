// Partition: one topic-partition as a pure state machine. Its state (high watermark, log start, leader
// epochs, producer table, share groups) is a function of the applied log entries and of nothing else: not of the
// configuration, a clock or the leader. Owned by the broker's host of the group; used only on the group's
// shard. Copyable.
//
// On top of that, while this replica leads, a pending overlay: the batches appended by this leader and not
// yet applied, so that a retry of a batch that is still on its way is recognised. It is dropped with the
// leadership; its committed part comes back as entries to apply().
//
// The leader's path of one batch, all within one turn of the shard:
//   Admission a = partition.admit(batch, now_ms);
//   kAppend:    if the log has room: partition.stamp(batch.writable(), a);
//               propose it with a.base_offset, a.offset_count, ...; if it was taken:
//               partition.appended(*RecordBatchView::parse(batch.bytes()), a.base_offset, term);
//               answer when high_watermark() > a.last_offset
//   kDuplicate: answer a.base_offset; at once, or if a.pending when high_watermark() > a.last_offset
//   kRefused:   answer a.error; a.message says why
//
// The producers of transactional batches need an open transaction here. judge() decides on each event of a
// coordinator. The control batch that ends one goes the way of any other batch, admitted by admit_end().
#pragma once

#include "base/lazy.h"
#include "base/limits.h"
#include "base/queue.h"
#include "base/result.h"
#include "base/saved_state.h"
#include "base/slice.h"
#include "model/entry.h"
#include "model/record_batch.h"
#include "partition/children/calls.h"
#include "partition/children/children.h"
#include "partition/command.h"
#include "partition/job_batches/job_batches.h"
#include "partition/job_batches/pending_joins.h"
#include "partition/leader_epochs.h"
#include "partition/moves.h"
#include "partition/producer_table.h"
#include "partition/steps/step_table.h"
#include "partition/transactions.h"
#include "share/groups.h"
#include "share/job_notes.h"
#include "share/spent_keys.h"

#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <unordered_map>
#include <vector>

namespace kontiki::partition {

class RecentEnds;
class TryLog;

enum class TimestampType : std::uint8_t { kCreateTime, kLogAppendTime };

// Used by the leader only, at admit() and due_command(): replicas with different configurations do not
// diverge.
struct PartitionConfig {
  std::uint32_t max_message_bytes = limits::kMessageBytesMax;  // of a whole batch with its header
  TimestampType timestamp_type = TimestampType::kCreateTime;
  // All replicas need this one, for the start of their log.
  bool is_tiered = false;
  std::int64_t message_timestamp_after_max_ms = 3'600'000;  // ahead of the broker's clock
  std::int64_t message_timestamp_before_max_ms = std::numeric_limits<std::int64_t>::max();
  std::int64_t producer_id_expiration_ms = 86'400'000;
};

// Why a batch was refused; in brackets the Kafka error that it stands for.
enum class AdmitError : std::uint8_t {
  kNone,
  kNotLeader,      // can_produce() is false (NOT_LEADER_OR_FOLLOWER 6)
  kCorrupt,        // CRC, length, unknown magic (CORRUPT_MESSAGE 2)
  kInvalidRecord,  // counts, records, trailing bytes, old magic, control or unknown bits (INVALID_RECORD 87)
  kUnsupportedCompression,  // unknown codec (UNSUPPORTED_COMPRESSION_TYPE 76)
  kTooLarge,                // above max_message_bytes (MESSAGE_TOO_LARGE 10)
  kInvalidTimestamp,        // outside of the allowed distance from now (INVALID_TIMESTAMP 32)
  kInvalidTxnState,         // not in an open transaction, or not meant to be in one (INVALID_TXN_STATE 48)
  kInvalidProducerEpoch,    // below the known epoch (INVALID_PRODUCER_EPOCH 47)
  kOutOfOrderSequence,      // not the next sequence (OUT_OF_ORDER_SEQUENCE_NUMBER 45)
};
const char* to_string(AdmitError error);

struct Admission {
  enum class Verdict : std::uint8_t { kAppend, kDuplicate, kRefused };

  Verdict verdict = Verdict::kRefused;
  AdmitError error = AdmitError::kNone;  // kNone unless refused
  std::string message;                   // for people; empty unless refused
  Offset base_offset = kNoOffset;        // to be given, or the original's
  Offset last_offset = kNoOffset;        // likewise; acknowledged once high_watermark() is above it
  bool pending = false;                  // kDuplicate: the original is not committed yet
  std::uint32_t offset_count = 0;        // kAppend: for the entry header
  std::int64_t max_timestamp = -1;       // kAppend: for the entry header
  std::int64_t admitted_ms = 0;          // kAppend: the time by which it was judged
  // For the answer: now, or the original's; -1 when the topic keeps create time.
  std::int64_t log_append_time_ms = -1;
  // An earlier batch of the producer is missing, and may be on its way, as the producer wrote to another
  // leader lately, or is not known: of kOutOfOrderSequence, and of kAppend.
  bool lacks_earlier = false;
};

class Partition {
 public:
  explicit Partition(const PartitionConfig& config = {}) : config_(config) {}
  // It knows nothing of the entries up to `start`. For a cut log whose snapshot is lost.
  static Partition starting_after(const LogStart& start);
  void set_config(const PartitionConfig& config) { config_ = config; }
  const PartitionConfig& config() const { return config_; }

  // ---- leader ----
  void become_leader(Term term);
  void step_down();
  // True once this leader's own term-start entry is applied: only then is the applied state the whole log.
  bool can_produce() const { return leader_term_ != Term() && started_term_ == leader_term_; }
  // Judges one batch as a producer sent it, against applied and pending batches; changes nothing. The checks
  // and their order are Kafka's: size, CRC, structure, timestamps, then duplicate, epoch, sequence.
  Admission admit(const Slice& batch, std::int64_t now_ms, std::size_t uncounted_bytes = 0) const;
  // A sentence for the producer, if a record of this batch may not have this timestamp now. admit() sees the
  // timestamps of a compressed batch only in its header.
  std::optional<std::string> objection_to_time(const RecordBatchView& batch, std::int64_t timestamp_ms,
                                               std::int64_t now_ms) const;
  // Makes of an admitted batch what goes into the log: base offset, leader epoch and, if configured, log
  // append time. With the last it is not admitted a second time.
  void stamp(std::span<std::byte> batch, const Admission& admission) const;
  // The batch was proposed at log_end_offset() under the term of become_leader. Requires can_produce().
  // `jobs`: the command that was proposed together with it, and stands before it.
  void appended(const RecordBatchView& batch, Offset base_offset, Term term,
                const UniqueJobs* jobs = nullptr);
  // This command was proposed, and its records right behind it.
  void appended(const JoinJobBatches& join) { rare_.edit().batches.edit().pending.add(join); }
  void appended(const AnnounceChildren& children);
  // The offset of this child, applied or pending. None: the partition does not know it.
  std::optional<Offset> offset_of_child(const CallId& call, std::uint16_t number) const;
  // These calls have closed since the last time, while this replica led.
  ClosedCalls take_closed_calls();
  bool has_closed_calls() const { return !rare_->child_jobs->closed.empty(); }
  // This command, which has no batch, was proposed. Requires can_produce().
  void appended(const UniqueJobs& jobs);
  // A beginning that judge() calls new was proposed. The producer's batches may follow it at once.
  void appended(const BeginTransaction& begin);
  // The number of the transaction that takes batches of this epoch now, applied or pending; none if there is none.
  std::optional<std::uint64_t> open_transaction(ProducerId id, std::int16_t epoch) const;
  // The epoch of the producer's newest transaction, applied or pending; 0 if there is none.
  std::int16_t transaction_epoch(ProducerId id) const;
  // What a coordinator says of a transaction: whether it belongs into the log now. Requires can_produce().
  Participation::Verdict judge(const TransactionEvent& event) const;
  // Admits the control batch of an event that judge() calls new.
  Admission admit_end(std::int64_t now_ms) const;
  // Admits a valid batch that another partition moves here, and that is newer than all from there. The source has
  // accepted its records, so sizes and timestamps are not checked again.
  Admission admit_moved(const RecordBatchView& batch, std::int64_t now_ms) const;
  // A command that the leader should propose now, if any: today, an expiry round of producers once in
  // producer_id_expiration_ms while there are any. Call it now and then (minutes) on every replica, so that
  // who leads next knows how long ago the last round was; a quiet partition that has no producers needs no
  // call. Expiry rounds stand in the log because the times of records are the clients' to choose.
  std::optional<Slice> due_command(std::int64_t steady_ms);

  // ---- log ----
  // The next entry of the log, without gaps. A violated order is a programmer's error. `ends` notes the jobs
  // that it finishes.
  void apply(const Entry& entry, RecentEnds* ends = nullptr, TryLog* tries = nullptr);
  // The log of this replica now begins at `start`: its retention ran, or a snapshot came. Not part of the
  // state.
  void log_start_moved(const LogStart& start);
  // This replica has no records of aborted transactions below. Likewise.
  void log_compacted(Offset below);

  // ---- queries ----
  Index applied() const { return applied_; }
  Offset high_watermark() const { return high_watermark_; }  // offset after the last applied record
  // Of the records that can be read here: deleted ones and those that local retention removed lie below.
  // The records in the bucket count.
  Offset log_start_offset() const;
  Offset deleted_below() const { return log_start_; }  // by DeleteRecords or ExpireRecords, on every replica
  // The unfinished records from here to deleted_below() have expired. In a restored snapshot all count as trimmed.
  Offset trimmed_below() const { return rare_->expired.to == log_start_ ? rare_->expired.from : log_start_; }
  // No record below this offset waits for its delay, or for the move of its dead letter or its result.
  Offset to_be_moved_from() const;
  // Each share group that has begun has finished the records below this offset.
  Offset unfinished_from() const;
  Offset log_end_offset() const;  // high watermark plus what is pending
  // Everything below is decided: it belongs to no open transaction. Between the log's start and the high
  // watermark.
  Offset last_stable_offset() const;
  const Transactions& transactions() const { return *transactions_; }  // applied ones
  // False for a control batch, and for one whose transaction is known to be aborted.
  bool has_committed_records(const RecordBatchView& batch) const;
  EpochEnd end_offset_for_epoch(std::int32_t leader_epoch) const;
  std::int32_t leader_epoch_of_offset(Offset offset) const { return epochs_.at(offset); }
  const LeaderEpochs& epochs() const { return epochs_; }
  // Whether the producer got as far as this sequence of this epoch; applied or pending.
  bool is_past(ProducerId id, std::int16_t epoch, std::int32_t sequence) const;
  const ProducerTable& producers() const { return producers_; }  // applied ones
  const share::SpentKeys& spent_keys() const { return rare_->spent_keys; }
  const share::Groups& share_groups() const { return *share_groups_; }  // applied changes of them
  const CopyState& copy() const { return rare_->copy; }
  const Moves& moves() const { return *moves_; }
  const share::JobNotes& job_notes() const { return *job_notes_; }
  const Uniqueness& uniqueness() const { return *uniqueness_; }
  const JobBatches& batches() const { return rare_->batches->applied; }
  const PendingJoins& pending_joins() const { return rare_->batches->pending; }
  const StepTable& steps() const { return *rare_->steps; }
  const Children& children() const { return rare_->child_jobs->children; }
  const Calls& calls() const { return rare_->child_jobs->calls; }
  const OffsetGaps& gaps() const { return rare_->gaps; }
  const Tier& tier() const { return rare_->tier; }
  // Its settings say so, or it has had objects.
  bool is_tiered() const;
  // It is tiered, and its log has gone back in time. So it does not know its objects until the leader has listed them.
  bool awaits_objects() const;
  // The offsets from `from` to the high watermark, without the gaps.
  std::int64_t messages_from(Offset from) const { return gaps().messages_in(from, high_watermark_); }
  // The offsets of the gaps in this range that the group has neither finished nor been given.
  std::int64_t untouched_in_gaps(const share::Window& window, Offset from, Offset to) const;
  std::size_t pending_batches() const { return pending_.size(); }

  // ---- for a replica that is short of memory; same_state() may be false afterwards ----
  share::JobNotes& notes_to_shrink() { return job_notes_.edit(); }
  void keep_verdicts(std::size_t ranges) { share_groups_.edit().keep_verdicts(ranges); }

  // ---- snapshot ----
  // The applied state, with a version and a CRC. Format: docs/format/partition-snapshot.md.
  // The replica's own `ends` and `tries` are saved with it.
  Slice snapshot(const RecentEnds* ends = nullptr, const TryLog* tries = nullptr) const;
  // Replaces the applied state and steps down. On an error nothing is changed.
  Result<void, RestoreError> restore(Bytes snapshot, RecentEnds* ends = nullptr, TryLog* tries = nullptr);

  // The applied state of two replicas at the same index is equal; leader's state is not compared.
  bool same_state(const Partition& other) const;

 private:
  struct Pending {
    ProducerId producer;
    Offset base_offset;
    Offset next_offset;
  };
  struct Ahead {
    Producer producer;          // applied and pending batches together; none if only an end is pending
    std::uint32_t pending = 0;  // of its batches in pending_
    std::optional<std::int16_t> ending_epoch;   // the last of them is a control batch, of this epoch
    std::optional<TransactionEvent> beginning;  // that is pending, and counts as one of them
  };

  struct JobBatchState {
    JobBatches applied;
    // These are the leader's own.
    PendingJoins pending;
    friend bool operator==(const JobBatchState& a, const JobBatchState& b) { return a.applied == b.applied; }
  };

  struct ChildJobState {
    Children children;
    Calls calls;
    // These two are the leader's own. The replica's uncommitted bytes bound the first, and the calls the second.
    std::map<Children::Tie, Offset> pending;
    ClosedCalls closed;

    bool is_empty() const { return children.is_empty() && calls.is_empty(); }
    friend bool operator==(const ChildJobState& a, const ChildJobState& b) {
      return a.children == b.children && a.calls == b.calls;
    }
  };

  // The newest run of expired records among which some were unfinished. It is the replica's own, so it is not compared.
  struct ExpiredJobs {
    Offset from{0};
    Offset to{0};
    friend bool operator==(const ExpiredJobs&, const ExpiredJobs&) { return true; }
  };

  // Few partitions have any of these, so they share a pointer.
  struct Rare {
    CopyState copy;
    OffsetGaps gaps;  // also those below the start of the log
    share::SpentKeys spent_keys;
    Lazy<JobBatchState> batches;
    Lazy<StepTable> steps;
    Lazy<ChildJobState> child_jobs;
    Tier tier;
    ExpiredJobs expired;
    friend bool operator==(const Rare&, const Rare&) = default;
  };

  Offset first_kept_offset() const;
  void forget_fates(Offset below, std::size_t bytes_kept);
  Admission judge_producer(const RecordBatchView& batch) const;
  std::optional<Admission> refused_by_transaction(const RecordBatchView& batch) const;
  std::optional<std::int16_t> ending_epoch(ProducerId id) const;  // of its control batch, if that is pending
  const TransactionEvent* beginning(ProducerId id) const;         // null unless one is pending
  std::optional<Participation::Newest> newest_transaction(ProducerId id) const;  // with a pending beginning
  const Producer* known(ProducerId id) const;                                    // overlay first
  Ahead& ahead_of(ProducerId id);  // with one more pending batch
  void apply_data(const Entry& entry, const std::optional<UniqueJobs>& jobs);
  void apply_unique(const UniqueJobs& jobs, const EntryHeader& header);
  void apply_beginning(const TransactionEvent& event, const EntryHeader& header);
  void apply_command(const Entry& entry, RecentEnds* ends, TryLog* tries);
  void apply_change(const share::Change& change);
  // The steps do not follow this one.
  void apply_to_groups(const share::Change& change);
  void apply_gaps(const OffsetGaps& gaps);
  void apply_note(const share::NoteJobs& note);
  // partition_job_batches.cc
  JobBatchState* find_batches();
  bool is_unpromoted_copy() const { return !copy().is_empty() && !copy().is_promoted(); }
  // Returns false unless the command is one of batches.
  bool apply_to_batches(Command& command);
  void follow_in_batches(const share::Change& change, bool has_ended_elsewhere = false);
  void follow_in_batches(const Entry& entry);

  // steps/partition_steps.cc
  StepTable* find_steps();
  void apply_steps(const SaveSteps& save, Index entry);
  void follow_in_steps(const share::Change& change);
  void drop_steps(Offset first, Offset last);
  void drop_steps_of_plan(std::uint64_t number);

  // children/partition_children.cc
  ChildJobState* find_child_jobs();
  bool is_unfinished(std::string_view group, Offset job) const;
  // Returns false unless the command is one of child jobs.
  bool apply_to_child_jobs(Command& command);
  void apply_settling(const SettleChildren& settle);
  void follow_in_child_jobs(const Command& command, Index entry);
  void follow_in_child_jobs(const Entry& entry, Offset earlier_start);
  void follow_in_calls(const SaveSteps& save, Index entry);
  // These two require find_child_jobs().
  void follow_in_child_jobs(const share::Change& change, std::optional<ChildEnd> finished);
  void lose_child_jobs(Offset first, Offset last, ChildEnd end);

  // partition_start.cc
  void move_start(Offset offset);
  void expire(const ExpireRecords& command);
  void delete_below(Offset offset);

  void follow_source_start();
  void apply_promotion(const PromoteCopy& command);
  void pop_pending(const EntryHeader& header);
  bool read_state(ByteReader& in, std::uint16_t version, RecentEnds& ends, TryLog& tries);

  PartitionConfig config_;

  // Applied state: what snapshot() holds.
  Index applied_;
  Term started_term_;  // of the last term-start entry
  Offset high_watermark_{0};
  Offset log_start_{0};  // Invariant: <= high_watermark_.
  LeaderEpochs epochs_;
  ProducerTable producers_;
  Lazy<Transactions> transactions_;
  Lazy<share::Groups> share_groups_;
  Lazy<Rare> rare_;
  Lazy<Moves> moves_;
  Lazy<share::JobNotes> job_notes_;
  Lazy<Uniqueness> uniqueness_;  // its pending ids are the leader's own

  // This replica's own.
  Offset local_start_{0};  // of the log that it keeps
  static constexpr std::int64_t kNotDue = std::numeric_limits<std::int64_t>::min();
  std::int64_t expiry_due_ms_ = kNotDue;
  std::uint64_t expiry_round_ = 0;  // that had been applied when the time was set

  // Leader's own. Bounded by what multiraft allows to be in flight.
  Term leader_term_;                             // 0 unless it leads
  Queue<Pending> pending_;                       // Invariant: contiguous from high_watermark_ on.
  std::unordered_map<ProducerId, Ahead> ahead_;  // producers with a pending batch
};

}  // namespace kontiki::partition
