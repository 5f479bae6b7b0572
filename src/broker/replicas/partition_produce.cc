// PartitionHost: what producers write. A batch is judged, taken in and proposed, or waits for its place;
// it is answered when it is committed. What was refused for a reason that passes keeps its producer's later
// batches waiting.

#include "base/check.h"
#include "base/log.h"
#include "broker/intake/redriven_steps.h"
#include "broker/replicas/early_expiry.h"
#include "broker/replicas/partition_host.h"
#include "broker/replicas/queue_events.h"
#include "broker/replicas/replicas.h"
#include "broker/replicas/saved_times.h"
#include "broker/shard/shard_context.h"
#include "metadata/levels.h"
#include "metadata/settings/unfinished_restore.h"
#include "model/copied_batch.h"
#include "partition/redrive_marks.h"

#include <algorithm>
#include <array>

namespace kontiki::broker {
namespace {

kafka::ErrorCode error_of(partition::AdmitError error) {
  using partition::AdmitError;
  switch (error) {
    case AdmitError::kNone:
      return kafka::ErrorCode::kNone;
    case AdmitError::kNotLeader:
      return kafka::ErrorCode::kNotLeaderOrFollower;
    case AdmitError::kCorrupt:
      return kafka::ErrorCode::kCorruptMessage;
    case AdmitError::kInvalidRecord:
      return kafka::ErrorCode::kInvalidRecord;
    case AdmitError::kUnsupportedCompression:
      return kafka::ErrorCode::kUnsupportedCompressionType;
    case AdmitError::kTooLarge:
      return kafka::ErrorCode::kMessageTooLarge;
    case AdmitError::kInvalidTimestamp:
      return kafka::ErrorCode::kInvalidTimestamp;
    case AdmitError::kInvalidTxnState:
      return kafka::ErrorCode::kInvalidTxnState;
    case AdmitError::kInvalidProducerEpoch:
      return kafka::ErrorCode::kInvalidProducerEpoch;
    case AdmitError::kOutOfOrderSequence:
      return kafka::ErrorCode::kOutOfOrderSequenceNumber;
  }
  return kafka::ErrorCode::kUnknownServerError;
}

// Some clients leave the header's largest timestamp at -1, or give the last record's. Objects go by the header.
void correct_largest_timestamp(const Slice& batch, std::int64_t newest_ms) {
  const RecordBatchView header = *RecordBatchView::parse(batch.bytes());
  if (std::max<std::int64_t>(header.max_timestamp(), -1) == newest_ms) return;
  const Slice corrected = with_max_timestamp(header, newest_ms);
  copy_bytes(corrected.bytes().first(RecordBatchView::kHeaderBytes), batch.writable().data());
}

bool is_restored(const Slice& batch) {
  const auto header = RecordBatchView::parse(batch.bytes());
  return header && has_restored_redrives(*header);
}

bool takes_letters(const metadata::Cluster& cluster, const std::string& name) {
  const metadata::Topic* topic = cluster.topic(name);
  return topic != nullptr &&
         metadata::topic_config_value(topic->configs, metadata::kTakesDeadLetters) == "true";
}

void warn_of_undated(ShardContext& shard, const std::string& topic) {
  if (!shard.replicas().may_log_undated(topic)) return;
  log(LogLevel::kWarning,
      "The topic '{}' gets messages without a timestamp. retention.ms deletes them only with a later message that has one. "
      "Set message.timestamp.type=LogAppendTime or retention.bytes, or the topic may grow for ever.",
      topic);
}

}  // namespace

PartitionHost::Progress PartitionHost::try_produce(QueuedBatch& next) {
  const Slice& batch = next.batch;
  ProduceDone& done = next.done;
  if (!serves()) {
    // Elected, but the entry that opens the term is not applied yet: that takes one flush. Clients know
    // already that we lead, and one that asks for no acknowledgement cannot be told to try again.
    if (leads()) return Progress::kNoRoom;
    note_refused(sequence_of(batch));
    done(failure(kafka::ErrorCode::kNotLeaderOrFollower));
    return Progress::kHandled;
  }
  if (is_copy()) {
    if (!refuses_writes()) return Progress::kNoRoom;
    done(failure(kafka::ErrorCode::kPolicyViolation, metadata::copy_refusal(name_.topic)));
    return Progress::kHandled;
  }
  partition::Admission admission = partition_.admit(batch, shard_.dating_ms());
  if (admission.error == partition::AdmitError::kTooLarge && is_restored(batch) &&
      (takes_steps() || takes_letters(shard_.cluster(), name_.topic)))
    admission = partition_.admit(batch, shard_.dating_ms(),
                                 intake::restored_step_bytes(*RecordBatchView::parse(batch.bytes())));
  if (admission.log_append_time_ms < 0) shard_.clock().witness(admission.max_timestamp);
  if (next.is_version2 && admission.lacks_earlier &&
      admission.verdict == partition::Admission::Verdict::kAppend) {
    admission.verdict = partition::Admission::Verdict::kRefused;
    admission.error = partition::AdmitError::kOutOfOrderSequence;
    admission.message = "the first batch of a transaction must have sequence 0";
  }
  const bool has_new_sequence = admission.verdict == partition::Admission::Verdict::kAppend ||
                                admission.error == partition::AdmitError::kOutOfOrderSequence;
  if (has_new_sequence && !replica_->finds_room()) {
    note_refused(sequence_of(batch));
    done(failure(kafka::ErrorCode::kNotEnoughReplicas,
                 "the disks of too many brokers are nearly full: delete topics, or keep less of them"));
    return Progress::kHandled;
  }
  if (has_new_sequence && partition_.steps().bytes() >= partition::StepTable::kCarriedBytesMax &&
      is_restored(batch)) {
    note_refused(sequence_of(batch));
    done(failure(kafka::ErrorCode::kNotEnoughReplicas,
                 "the unfinished jobs of this partition have too many steps: try later"));
    return Progress::kHandled;
  }
  // What was held is not judged yet: the earlier one may have waited for its answer.
  const bool was_held = next.held_until_us != 0;
  if (has_new_sequence &&
      (must_wait(batch, admission.lacks_earlier) || (was_held && admission.lacks_earlier))) {
    produce_queue_.hold(std::move(next));
    return Progress::kHandled;
  }
  switch (admission.verdict) {
    case partition::Admission::Verdict::kRefused:
      if (admission.error == partition::AdmitError::kInvalidTimestamp)
        return refuse_timestamps(next, admission);
      refuse(admission, sequence_of(batch), std::move(done));
      return Progress::kHandled;
    case partition::Admission::Verdict::kDuplicate:
      if (admission.last_offset - admission.base_offset <
          RecordBatchView::parse(batch.bytes())->last_offset_delta())
        return answer_retry_with_repeats(next, admission);
      if (admission.pending && partition_.high_watermark() <= admission.last_offset)
        rare_.edit().repeats.push_back(
            {admission.base_offset, admission.last_offset, admission.log_append_time_ms, std::move(done)});
      else
        done(success(admission.base_offset, admission.log_append_time_ms));
      return Progress::kHandled;
    case partition::Admission::Verdict::kAppend:
      if (admission.log_append_time_ms >= 0 && keeps_saved_append_times(shard_.cluster(), name_.topic))
        admission.max_timestamp = admission.log_append_time_ms =
            std::max<std::int64_t>(RecordBatchView::parse(batch.bytes())->max_timestamp(), 0);
      if (admission.max_timestamp < 0 && replica_->retention().time_ms >= 0)
        warn_of_undated(shard_, name_.topic);
      return take_in(batch, std::move(admission), intake::Origin::kProducer, next.deadline_us, done);
  }
  return Progress::kHandled;
}

bool PartitionHost::takes_steps() const {
  const auto here = shard_.cluster().partition(id_);
  return shard_.cluster().level() >= metadata::kLevelOfSteps &&
         (rare_->queue.rules || (here && metadata::has_loading_settings(here->topic->configs)));
}

ProducerOrder::Now PartitionHost::order_now() const {
  return {partition_, shard_.clock().monotonic_us()};
}

bool PartitionHost::must_wait(const Slice& batch, bool lacks_earlier) {
  return (lacks_earlier || !order_.is_empty()) &&
         order_.must_wait(sequence_of(batch), lacks_earlier, order_now());
}

// What a producer may have written elsewhere is known to whoever leads now. A leader that was replaced
// without knowing it must not say that something is missing, which ends a producer, when it is itself behind.
// Nor that there is no such transaction.
void PartitionHost::refuse(const partition::Admission& admission, const BatchSequence& sequence,
                           ProduceDone done) {
  const kafka::ErrorCode error = error_of(admission.error);
  const bool is_about_the_past = admission.error == partition::AdmitError::kOutOfOrderSequence ||
                                 admission.error == partition::AdmitError::kInvalidProducerEpoch ||
                                 admission.error == partition::AdmitError::kInvalidTxnState;
  if (!is_about_the_past) return done(failure(error, admission.message));
  replica_->confirm_lead(
      [this, error, sequence, message = admission.message, done = std::move(done)](bool leads) mutable {
        if (leads && error == kafka::ErrorCode::kOutOfOrderSequenceNumber)
          order_.note_judged(sequence, order_now());
        done(leads ? failure(error, std::move(message)) : failure(kafka::ErrorCode::kNotLeaderOrFollower));
      });
}

PartitionHost::Progress PartitionHost::propose(const Slice& batch, const partition::Admission& admission,
                                               ProduceDone& done, const partition::UniqueJobs* jobs,
                                               const partition::JoinJobBatches* joins,
                                               const partition::AnnounceChildren* children) {
  CHECK(admission.base_offset == replica_->next_offset(), "the partition and its log disagree about the end");
  if (!has_room()) return Progress::kNoRoom;
  partition_.stamp(batch.writable(), admission);
  correct_largest_timestamp(batch, admission.max_timestamp);
  // The announcements stand right before their batch, and that of the ids comes last.
  std::array<multiraft::Proposal, 4> all;
  std::size_t count = 0;
  if (children != nullptr)
    all.at(count++) = {.kind = EntryKind::kCommand, .payload = partition::encode(*children)};
  if (joins != nullptr) all.at(count++) = {.kind = EntryKind::kCommand, .payload = partition::encode(*joins)};
  if (jobs != nullptr) all.at(count++) = {.kind = EntryKind::kCommand, .payload = partition::encode(*jobs)};
  all.at(count++) = {.kind = EntryKind::kData,
                     .payload = batch,
                     .offset_count = admission.offset_count,
                     .max_timestamp = admission.max_timestamp};
  std::span<const multiraft::Proposal> proposals = std::span(all).first(count);
  // The steps come first, so that no job can be committed without its own.
  std::vector<multiraft::Proposal> with_steps;
  const auto view = RecordBatchView::parse(batch.bytes());
  CHECK(view.has_value(), "an admitted batch parses");
  if (partition::may_name_groups(*view) && takes_steps())
    with_steps = intake::redriven_steps(*view, name_.topic);
  if (!with_steps.empty()) {
    with_steps.append_range(proposals);
    proposals = with_steps;
  }
  const Term term = replica_->term();
  const auto index = replica_->propose(proposals);
  if (!index) {
    note_refused(sequence_of(batch));
    done(failure(kafka::ErrorCode::kNotLeaderOrFollower));
    return Progress::kHandled;
  }
  if (Rare* rare = rare_.find();
      rare != nullptr && (view->is_transactional() || partition::may_name_groups(*view)))
    rare->plain_from = share::kOffsetMax;
  partition_.appended(*view, admission.base_offset, term, jobs);
  if (joins != nullptr) partition_.appended(*joins);
  if (children != nullptr) partition_.appended(*children);
  const Index of_batch = *index + (proposals.size() - 1);
  pending_.push_back({of_batch, term, admission.base_offset, admission.log_append_time_ms, sequence_of(batch),
                      std::move(done)});
  shard_.early_expiry().note(name_.topic, admission.max_timestamp, admission.admitted_ms,
                             replica_->retention().time_ms);
  shard_.metrics().produce_bytes += batch.size();
  ++shard_.metrics().produce_batches;
  shard_.queue_events().appended(*this, batch);
  return Progress::kHandled;
}

void PartitionHost::settle(const EntryHeader& applied) {
  while (!pending_.empty() && pending_.front().index <= applied.index) {
    Pending pending = std::move(pending_.front());
    pending_.pop_front();
    // Another leader's entry may stand where ours was proposed: then ours is gone.
    if (pending.index == applied.index && pending.term == applied.term) {
      pending.done(success(pending.base_offset, pending.log_append_time_ms));
    } else {
      note_refused(pending.sequence);
      pending.done(failure(kafka::ErrorCode::kNotLeaderOrFollower));
    }
  }
}

void PartitionHost::settle_repeats() {
  while (!rare_->repeats.empty() && rare_->repeats.front().last_offset < partition_.high_watermark()) {
    Queue<Repeat>& repeats = rare_.edit().repeats;
    Repeat repeat = std::move(repeats.front());
    repeats.pop_front();
    repeat.done(success(repeat.base_offset, repeat.log_append_time_ms));
  }
}

void PartitionHost::fail_all(kafka::ErrorCode error) {
  // What is told may call back, so nothing of it stays in the tables meanwhile.
  auto pending = std::exchange(pending_, {});
  Queue<Repeat> repeats;
  ProduceQueue::Taken queued = produce_queue_.take_all();
  if (Rare* rare = rare_.find()) {
    repeats = std::exchange(rare->repeats, {});
    for (Commanded& c : std::exchange(rare->commands, {})) finish(std::move(c), error);
  }
  for (ToldDone& told : queued.events) told(false);
  skip_.answer(error);
  for (Pending& p : pending) {
    note_refused(p.sequence);
    p.done(failure(error));
  }
  for (Repeat& r : repeats) r.done(failure(error));
  for (QueuedBatch& q : queued.batches) {
    note_refused(sequence_of(q.batch));
    q.done(failure(error));
  }
}

ProduceResult PartitionHost::success(Offset base_offset, std::int64_t log_append_time_ms) const {
  return {.base_offset = base_offset.value,
          .log_append_time_ms = log_append_time_ms,
          .log_start_offset = log_start().value};
}

ProduceResult PartitionHost::failure(kafka::ErrorCode error, std::string message) const {
  ProduceResult result{.error = error, .message = std::move(message)};
  if (error == kafka::ErrorCode::kNotLeaderOrFollower) {
    const ShardContext::Leader leader = shard_.other_leader_of(id_);
    result.leader = leader.node;
    result.leader_epoch = leader.node == kNoNode ? -1 : leader_epoch_of(leader.term);
  }
  return result;
}

}  // namespace kontiki::broker
