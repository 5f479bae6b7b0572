#include "partition/partition.h"

#include "base/check.h"
#include "partition/recent_ends.h"
#include "partition/tries/try_log.h"

#include <fmt/format.h>

#include <utility>

namespace kontiki::partition {
namespace {

// With the sequences that its producer sent, if `jobs` has taken repeats out of it.
ProducerBatch as_sent(const RecordBatchView& batch, Offset base_offset, const UniqueJobs* jobs) {
  ProducerBatch sent = producer_batch(batch, base_offset);
  if (jobs != nullptr && jobs->producer != kNoProducer) sent.last_sequence = jobs->last_sequence;
  return sent;
}

ProducerBatch only_repeats(const UniqueJobs& jobs, Offset log_end) {
  return {jobs.first_sequence, jobs.last_sequence, log_end, log_end - 1};
}

std::vector<Offset> offsets_of(const CancelRecords& cancel) {
  std::vector<Offset> offsets;
  offsets.reserve(cancel.records.size());
  for (const WaitingRecord& record : cancel.records) offsets.push_back(record.offset);
  return offsets;
}

ProducerId transaction_of(const RecordBatchView& batch) {
  return batch.is_transactional() ? batch.producer_id() : kNoProducer;
}

}  // namespace

// ---- leader ---------------------------------------------------------------------------------------------

void Partition::become_leader(Term term) {
  step_down();
  leader_term_ = term;
}

void Partition::step_down() {
  leader_term_ = Term();
  pending_.clear();
  ahead_.clear();
  if (Uniqueness* unique = uniqueness_.find()) unique->forget_pending_below(share::kOffsetMax);
  if (JobBatchState* known = find_batches()) known->pending = {};
  if (ChildJobState* known = find_child_jobs()) known->pending.clear();
}

void Partition::stamp(std::span<std::byte> batch, const Admission& admission) const {
  CHECK(admission.verdict == Admission::Verdict::kAppend && leader_term_ != Term(),
        "only an admitted batch is stamped");
  kontiki::stamp(batch, admission.base_offset, leader_epoch_of(leader_term_));
  if (admission.log_append_time_ms >= 0) stamp_log_append_time(batch, admission.log_append_time_ms);
}

void Partition::appended(const RecordBatchView& batch, Offset base_offset, Term term,
                         const UniqueJobs* jobs) {
  CHECK(can_produce() && term == leader_term_, "only the leader of the term appends");
  CHECK(base_offset == log_end_offset(), "batches are appended without gaps");
  const Offset next = base_offset + std::int64_t{batch.last_offset_delta()} + 1;
  const bool has_producer = batch.producer_id() > kNoProducer && !move_number(batch);
  pending_.push_back({has_producer ? batch.producer_id() : kNoProducer, base_offset, next});
  if (jobs != nullptr) uniqueness_.edit().add_pending(*jobs, base_offset, transaction_of(batch));
  if (!has_producer) return;
  Ahead& ahead = ahead_of(batch.producer_id());
  ahead.ending_epoch = batch.is_control() ? std::optional(batch.producer_epoch()) : std::nullopt;
  if (!batch.is_control()) ahead.producer.record(batch.producer_epoch(), as_sent(batch, base_offset, jobs));
}

void Partition::appended(const UniqueJobs& jobs) {
  CHECK(can_produce() && !jobs.has_batch, "only the leader appends");
  if (jobs.producer == kNoProducer) return;
  const Offset end = log_end_offset();
  pending_.push_back({jobs.producer, end, end});
  ahead_of(jobs.producer).producer.record(jobs.epoch, only_repeats(jobs, end));
}

void Partition::appended(const BeginTransaction& begin) {
  CHECK(can_produce(), "only the leader appends");
  const Offset end = log_end_offset();
  pending_.push_back({begin.event.producer, end, end});
  ahead_of(begin.event.producer).beginning = begin.event;
}

Partition::Ahead& Partition::ahead_of(ProducerId id) {
  const auto [it, is_new] = ahead_.try_emplace(id);
  if (is_new)
    if (const Producer* applied = producers_.find(id)) it->second.producer = *applied;
  ++it->second.pending;
  return it->second;
}

const Producer* Partition::known(ProducerId id) const {
  const auto it = ahead_.find(id);
  if (it == ahead_.end()) return producers_.find(id);
  return it->second.producer.batches().empty() ? nullptr : &it->second.producer;
}

std::optional<std::int16_t> Partition::ending_epoch(ProducerId id) const {
  const auto it = ahead_.find(id);
  return it == ahead_.end() ? std::nullopt : it->second.ending_epoch;
}

const TransactionEvent* Partition::beginning(ProducerId id) const {
  const auto it = ahead_.find(id);
  if (it == ahead_.end()) return nullptr;
  const std::optional<TransactionEvent>& pending = it->second.beginning;
  return pending ? &*pending : nullptr;
}

std::optional<Participation::Newest> Partition::newest_transaction(ProducerId id) const {
  if (const TransactionEvent* pending = beginning(id))
    return Participation::Newest{.epoch = pending->epoch, .number = pending->number, .is_open = true};
  const Participation::Newest* applied = transactions_->known().find(id);
  return applied == nullptr ? std::nullopt : std::optional(*applied);
}

std::optional<std::uint64_t> Partition::open_transaction(ProducerId id, std::int16_t epoch) const {
  const auto newest = newest_transaction(id);
  if (!newest || !newest->is_open || newest->epoch != epoch || ending_epoch(id)) return std::nullopt;
  return newest->number;
}

// An end that is on its way fences already: to be told that there is no transaction instead would end a
// client that was only too slow.
std::int16_t Partition::transaction_epoch(ProducerId id) const {
  const auto newest = newest_transaction(id);
  return std::max(newest ? newest->epoch : std::int16_t{0}, ending_epoch(id).value_or(0));
}

Participation::Verdict Partition::judge(const TransactionEvent& event) const {
  using Verdict = Participation::Verdict;
  if (ending_epoch(event.producer)) return Verdict::kNotYet;
  // Records may stand behind a pending beginning, so only its own end may follow it.
  if (const TransactionEvent* pending = beginning(event.producer))
    return !event.is_begin() && event.number == pending->number ? Verdict::kNew : Verdict::kNotYet;
  const Verdict verdict = transactions_->known().judge(event);
  const bool is_full =
      transactions_->known().is_full() || transactions_->fates_bytes() >= limits::kFatesBytesMax;
  return verdict == Verdict::kNew && event.is_begin() && is_full ? Verdict::kNotYet : verdict;
}

bool Partition::is_past(ProducerId id, std::int16_t epoch, std::int32_t sequence) const {
  const Producer* producer = known(id);
  if (producer == nullptr) return false;
  if (producer->epoch() != epoch) return producer->epoch() > epoch;
  return !sequence_precedes(producer->last().last_sequence, sequence);
}

std::optional<Slice> Partition::due_command(std::int64_t steady_ms) {
  if (producers_.size() == 0) {
    expiry_due_ms_ = kNotDue;
    return std::nullopt;
  }
  const std::int64_t interval = config_.producer_id_expiration_ms;
  // Also when the interval has become shorter.
  const bool start_anew = expiry_due_ms_ == kNotDue || expiry_round_ != producers_.round() ||
                          expiry_due_ms_ - steady_ms > interval;
  if (start_anew) {
    expiry_due_ms_ = steady_ms + interval;
    expiry_round_ = producers_.round();
  }
  if (!can_produce() || steady_ms < expiry_due_ms_) return std::nullopt;
  expiry_due_ms_ = steady_ms + interval;
  expiry_round_ = producers_.round() + 1;  // it is on its way
  return encode(ExpireProducers{});
}

// ---- log ------------------------------------------------------------------------------------------------

void Partition::apply(const Entry& entry, RecentEnds* ends, TryLog* tries) {
  CHECK(entry.header.index == applied_ + 1, "entries are applied in order, without gaps");
  CHECK(entry.header.base_offset == high_watermark_, "offsets have no holes");
  CHECK(entry.header.term >= started_term_, "terms never fall");
  const Offset earlier_start = log_start_;
  // An announcement counts for the next entry only.
  std::optional<UniqueJobs> announced;
  if (Uniqueness* unique = uniqueness_.find()) announced = std::exchange(unique->announced, std::nullopt);
  switch (entry.header.kind) {
    case EntryKind::kTermStart:
      // A leader may append further ones in its term; only the first opens it.
      if (entry.header.term > started_term_) epochs_.begin(entry.header.term, high_watermark_);
      started_term_ = entry.header.term;
      // A new leader may put other jobs at the offsets whose steps came ahead of their records.
      drop_steps(high_watermark_, share::kOffsetMax);
      break;
    case EntryKind::kData:
      apply_data(entry, announced);
      break;
    case EntryKind::kCommand:
      apply_command(entry, ends, tries);
      break;
    case EntryKind::kConfiguration:
      break;
  }
  if (uniqueness_.find() != nullptr && uniqueness_->is_empty() && !uniqueness_->has_pending())
    uniqueness_.reset();
  if (rare_.find() != nullptr) follow_in_batches(entry);
  if (rare_.find() != nullptr) follow_in_child_jobs(entry, earlier_start);
  applied_ = entry.header.index;
}

void Partition::apply_data(const Entry& entry, const std::optional<UniqueJobs>& jobs) {
  const auto batch = RecordBatchView::parse(entry.payload.bytes());
  // Compaction may have left fewer records.
  CHECK(batch && std::int64_t{batch->last_offset_delta()} + 1 == entry.header.offset_count,
        "an entry holds one whole batch");
  const ProducerId producer = batch->producer_id();
  if (const auto end = read_end_marker(*batch)) {
    const auto first = transactions_->first_offset(producer);
    transactions_.edit().end(*end, entry.header.base_offset);
    if (Uniqueness* unique = uniqueness_.find();
        unique != nullptr && first && !transactions_->first_offset(producer))
      unique->end_transaction(producer, *first, end->kind == TransactionEvent::Kind::kAbort);
  } else if (const auto number = move_number(*batch)) {
    moves_.edit().arrived(producer, *number);
  } else if (producer > kNoProducer) {
    producers_.record(producer, batch->producer_epoch(),
                      as_sent(*batch, entry.header.base_offset, jobs ? &*jobs : nullptr));
  }
  if (jobs) {
    uniqueness_.edit().add(*jobs, entry.header.base_offset, transaction_of(*batch), *share_groups_);
    uniqueness_.edit().forget_pending_below(entry.header.next_offset());
  }
  if (batch->is_transactional() && !batch->is_control())
    transactions_.edit().wrote(producer, entry.header.base_offset);
  high_watermark_ = entry.header.next_offset();
  if (rare_.find() != nullptr) follow_source_start();
  pop_pending(entry.header);
}

void Partition::apply_unique(const UniqueJobs& jobs, const EntryHeader& header) {
  uniqueness_.edit().apply(jobs);
  if (jobs.has_batch || jobs.producer == kNoProducer) return;
  producers_.record(jobs.producer, jobs.epoch, only_repeats(jobs, high_watermark_));
  pop_pending(header);
}

void Partition::apply_beginning(const TransactionEvent& event, const EntryHeader& header) {
  transactions_.edit().begin(event);
  if (beginning(event.producer) == nullptr) return;
  ahead_.at(event.producer).beginning.reset();
  pop_pending(header);
}

// The first pending batch is the one that was just applied: this leader's log holds nothing else after its
// term-start.
void Partition::pop_pending(const EntryHeader& header) {
  if (pending_.empty()) return;
  const Pending first = pending_.front();
  CHECK(first.base_offset == header.base_offset && first.next_offset == header.next_offset(),
        "a leader applies what it appended");
  pending_.pop_front();
  if (first.producer == kNoProducer) return;
  const auto it = ahead_.find(first.producer);
  if (--it->second.pending == 0) ahead_.erase(it);
}

void Partition::apply_change(const share::Change& change) {
  follow_in_steps(change);
  apply_to_groups(change);
}

void Partition::apply_to_groups(const share::Change& change) {
  follow_in_batches(change);
  if (job_notes_->is_empty())
    share_groups_.edit().apply(change);
  else
    job_notes_.edit().apply(change, share_groups_.edit());
  if (Uniqueness* ids = uniqueness_.find()) ids->follow(change, *share_groups_);
}

void Partition::apply_note(const share::NoteJobs& note) {
  for (const share::Change& change : note.changes) {
    follow_in_batches(change);
    follow_in_steps(change);
  }
  job_notes_.edit().apply(note, share_groups_.edit());
  if (Uniqueness* ids = uniqueness_.find())
    for (const share::Change& change : note.changes) ids->follow(change, *share_groups_);
  if (note.cancelled.empty()) return;
  CancelJobs jobs{{}, note.forget_below, {}};
  for (const Offset job : note.cancelled) jobs.cancel.records.push_back({0, job, 0});
  moves_.edit().apply(jobs);
  if (Uniqueness* ids = uniqueness_.find()) ids->cancel(note.cancelled);
}

void Partition::apply_gaps(const OffsetGaps& gaps) {
  for (const OffsetGap& gap : gaps.all()) {
    rare_.edit().gaps.add(gap);
    if (Uniqueness* ids = uniqueness_.find()) ids->lose(gap.from, gap.to);
    if (JobBatchState* known = find_batches()) known->applied.lose(gap, is_unpromoted_copy());
    drop_steps(gap.from, gap.to - 1);
  }
}

void Partition::apply_command(const Entry& entry, RecentEnds* ends, TryLog* tries) {
  std::optional<Command> command = decode(entry.payload.bytes());
  if (!command)
    fatal(
        Reason::kDataMismatch,
        fmt::format(
            "the partition's log holds a command that this version cannot read at index {} (term {}); it was "
            "written by a newer Kontiki: run that version or a later one on this node",
            entry.header.index.value, entry.header.term.value));
  if (ends != nullptr) ends->note(*command, *share_groups_);
  if (tries != nullptr) tries->note(*command, *share_groups_, *job_notes_);
  if (const auto* remove = std::get_if<DeleteRecords>(&*command)) {
    delete_below(remove->offset);
  } else if (const auto* expired = std::get_if<ExpireRecords>(&*command)) {
    expire(*expired);
  } else if (const auto* object = std::get_if<AddObject>(&*command)) {
    rare_.edit().tier.apply(*object, entry.header.term, log_start_, high_watermark_);
  } else if (const auto* objects = std::get_if<ReplaceObjects>(&*command)) {
    rare_.edit().tier.apply(*objects, entry.header.term, log_start_, high_watermark_);
  } else if (const auto* follow = std::get_if<FollowSource>(&*command)) {
    rare_.edit().copy.apply(*follow, high_watermark_);
    follow_source_start();
  } else if (const auto* promotion = std::get_if<PromoteCopy>(&*command)) {
    apply_promotion(*promotion);
    if (JobBatchState* known = find_batches()) known->applied.promote();
  } else if (const auto* opened = std::get_if<BeginTransaction>(&*command)) {
    apply_beginning(opened->event, entry.header);
  } else if (auto* change = std::get_if<share::Change>(&*command)) {
    if (change->page) change->page->index = entry.header.index;
    if (!spent_keys().is_empty() || share::SpentKeys::has_times(*change))
      rare_.edit().spent_keys.apply(*change);
    apply_change(*change);
    if (share_groups_->is_empty()) share_groups_.reset();
  } else if (const auto* schedule = std::get_if<ScheduleRecords>(&*command)) {
    moves_.edit().apply(*schedule);
    // A deletion may have come between the leader's reading and this command.
    if (!schedule->records.empty() && schedule->records.front().offset < log_start_)
      moves_.edit().delete_below(log_start_);
  } else if (const auto* plan = std::get_if<MovePlan>(&*command)) {
    moves_.edit().apply(*plan);
    if (!plan->is_delay() && plan->replaces == 0)
      plan->is_redrive() ? apply_change(plan->share_change()) : apply_to_groups(plan->share_change());
  } else if (const auto* end = std::get_if<EndMove>(&*command)) {
    drop_steps_of_plan(end->number);
    moves_.edit().apply(*end);
  } else if (const auto* cancel = std::get_if<CancelRecords>(&*command)) {
    moves_.edit().apply(*cancel);
    if (Uniqueness* unique = uniqueness_.find()) unique->cancel(offsets_of(*cancel));
  } else if (const auto* forget = std::get_if<ForgetSchedules>(&*command)) {
    moves_.edit().apply(*forget);
  } else if (const auto* skip = std::get_if<SkipTime>(&*command)) {
    moves_.edit().apply(*skip);
  } else if (const auto* keep = std::get_if<KeepJobsInPlace>(&*command)) {
    moves_.edit().apply(*keep);
  } else if (const auto* cancelled = std::get_if<CancelJobs>(&*command)) {
    moves_.edit().apply(*cancelled);
    for (const share::Change& one : cancelled->changes) apply_change(one);
    if (Uniqueness* ids = uniqueness_.find()) ids->cancel(offsets_of(cancelled->cancel));
  } else if (const auto* note = std::get_if<share::NoteJobs>(&*command)) {
    apply_note(*note);
  } else if (const auto* adopted = std::get_if<share::AdoptNotes>(&*command)) {
    for (const share::Change& one : adopted->changes) {
      follow_in_batches(one, true);
      follow_in_steps(one);
    }
    job_notes_.edit().apply(*adopted, share_groups_.edit());
    if (Uniqueness* ids = uniqueness_.find())
      for (const share::Change& one : adopted->changes) ids->follow(one, *share_groups_);
    if (share_groups_->is_empty()) share_groups_.reset();
  } else if (const auto* jobs = std::get_if<UniqueJobs>(&*command)) {
    apply_unique(*jobs, entry.header);
  } else if (const auto* page = std::get_if<IdPage>(&*command)) {
    uniqueness_.edit().replace(*page, high_watermark_, *share_groups_, *transactions_);
  } else if (const auto* noted = std::get_if<NoteGaps>(&*command)) {
    apply_gaps(noted->gaps);
  } else if (const auto* save = std::get_if<SaveSteps>(&*command)) {
    apply_steps(*save, entry.header.index);
  } else if (!apply_to_batches(*command) && !apply_to_child_jobs(*command)) {
    producers_.expire();
  }
  if (rare_.find() != nullptr) follow_in_child_jobs(*command, entry.header.index);
}

void Partition::log_start_moved(const LogStart& start) {
  local_start_ = start.next_offset;
  forget_fates(local_start_, limits::kFatesBytesKept);
}

void Partition::log_compacted(Offset below) {
  forget_fates(below, limits::kFatesBytesMax / 2);
}

// The log may be replaced by that of another replica, which still has records that were gone here. So nothing
// is forgotten but for want of room; the later after a compaction, since the replicas have theirs at
// different times, and one that takes an aborted record for committed drops what that replaces.
void Partition::forget_fates(Offset below, std::size_t bytes_kept) {
  if (Transactions* transactions = transactions_.find()) transactions->forget_below(below, bytes_kept);
}

// ---- queries --------------------------------------------------------------------------------------------

Offset Partition::log_start_offset() const {
  return std::min(std::max(log_start_, first_kept_offset()), high_watermark_);
}

Offset Partition::log_end_offset() const {
  return pending_.empty() ? high_watermark_ : pending_.back().next_offset;
}

Offset Partition::last_stable_offset() const {
  const auto undecided = transactions_->first_undecided();
  return undecided ? std::clamp(*undecided, log_start_offset(), high_watermark_) : high_watermark_;
}

bool Partition::has_committed_records(const RecordBatchView& batch) const {
  return !batch.is_control() &&
         !(batch.is_transactional() && transactions_->is_aborted(batch.producer_id(), batch.base_offset()));
}

std::int64_t Partition::untouched_in_gaps(const share::Window& window, Offset from, Offset to) const {
  std::int64_t untouched = 0;
  for (const OffsetGap& gap : gaps().all()) {
    const Offset end = std::min(gap.to, to);
    for (Offset at = std::max(gap.from, from); at < end;) {
      const share::Part part = window.part_from(at);
      const Offset next = std::min(part.last, end - 1) + 1;
      if (part.state == share::State::kAvailable && part.deliveries == 0) untouched += next - at;
      at = next;
    }
  }
  return untouched;
}

EpochEnd Partition::end_offset_for_epoch(std::int32_t leader_epoch) const {
  return epochs_.end_of(leader_epoch, high_watermark_);
}

bool Partition::same_state(const Partition& other) const {
  return *transactions_ == *other.transactions_ && *share_groups_ == *other.share_groups_ &&
         applied_ == other.applied_ && started_term_ == other.started_term_ &&
         high_watermark_ == other.high_watermark_ && log_start_ == other.log_start_ &&
         epochs_ == other.epochs_ && producers_ == other.producers_ && moves_ == other.moves_ &&
         job_notes_ == other.job_notes_ && uniqueness_ == other.uniqueness_ && rare_ == other.rare_;
}

}  // namespace kontiki::partition
