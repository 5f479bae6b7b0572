#include "partition/job_batches/job_batches.h"

#include "partition/job_batches/job_batch_fields.h"

#include <algorithm>
#include <tuple>

namespace kontiki::partition {
namespace {

// The place of its first job gives a batch its number. One job may begin two batches, and the one that it follows is older.
JobBatchNumber number_at(Offset job, bool as_follower) {
  return JobBatchNumber(2 * std::min(job.value, StoredJobBatchFields::kNumberEnd / 4) +
                        (as_follower ? 0 : 1));
}

}  // namespace

Fate fate_of(When when, const RunTally& members) {
  if (when == When::kEnded || (when == When::kFailed) == (members.failed > 0)) return Fate::kRuns;
  return when == When::kFailed ? Fate::kIsCancelled : Fate::kDies;
}

// ---- queries --------------------------------------------------------------------------------------------

std::optional<JobBatchNumber> JobBatches::find(std::string_view name) const {
  const auto at = numbers_.find(name);
  return at == numbers_.end() ? std::nullopt : std::optional(at->second);
}

std::vector<JobBatchNumber> JobBatches::steps_of(std::string_view flow) const {
  std::vector<JobBatchNumber> steps;
  // The colon follows the digits.
  const auto end = numbers_.lower_bound(std::string(flow) + "/:");
  for (auto at = numbers_.lower_bound(std::string(flow) + "/0"); at != end; ++at)
    if (is_step_of(flow, at->first)) steps.push_back(at->second);
  return steps;
}

bool JobBatches::has_room(std::int64_t new_batches, std::int64_t new_runs, std::int64_t at_ms) const {
  std::int64_t batches = std::ssize(batches_) + new_batches;
  std::int64_t runs = members_.tally().runs + followers_.tally().runs + new_runs;
  const auto fits = [&] { return (new_batches == 0 || batches <= kBatchesMax) && runs <= kRunsMax; };
  for (const Ended& ended : ended_)
    for (auto at = ended.begin(); !fits() && at != ended.end() && at->first <= at_ms - kLeastKeptMs; ++at) {
      --batches;
      runs -= members_.tally_of(at->second).runs + followers_.tally_of(at->second).runs;
    }
  return fits();
}

bool JobBatches::is_full() const {
  return std::ssize(batches_) > kBatchesMax || members_.tally().runs + followers_.tally().runs > kRunsMax;
}

std::optional<JobBatchNumber> JobBatches::oldest_beyond(std::int64_t due_ms,
                                                        const ForgetJobBatches::Needs& needs) const {
  for (const bool has_failed : {false, true}) {
    const Ended& ended = ended_.at(has_failed ? 1 : 0);
    const std::int64_t kept_ms =
        std::max(needs.results_ms, has_failed ? std::max(kFailedKeptMs, needs.letters_ms) : kKeptMs);
    if (!ended.empty() && ended.begin()->first <= due_ms - kept_ms) return ended.begin()->second;
  }
  return std::nullopt;
}

// For room, the batches that only their results or letters keep go first. Of the others, one with a failure goes last,
// because a redrive needs it.
std::optional<JobBatchNumber> JobBatches::oldest_to_forget(const ForgetJobBatches& forget) const {
  if (forget.needs && !forget.lacks_memory && !is_full()) return oldest_beyond(forget.due_ms, *forget.needs);
  if (const auto old = forget.needs ? oldest_beyond(forget.due_ms, {}) : std::nullopt) return old;
  for (const bool has_failed : {false, true}) {
    const Ended& ended = ended_.at(has_failed ? 1 : 0);
    const bool is_urgent = forget.lacks_memory && (!has_failed || ended_[0].empty());
    const std::int64_t kept_ms = is_urgent || is_full() ? kLeastKeptMs : has_failed ? kFailedKeptMs : kKeptMs;
    if (!ended.empty() && ended.begin()->first <= forget.due_ms - kept_ms) return ended.begin()->second;
  }
  return std::nullopt;
}

bool JobBatches::is_changed_by(const ForgetJobBatches& forget) const {
  return !undated_.empty() || oldest_to_forget(forget).has_value() ||
         (forget.needs && forgotten_.has_end_until(forget.due_ms - forget.needs->results_ms));
}

// The sizes include the nodes of the containers, and the headers of the allocator.
std::size_t JobBatches::bytes() const {
  constexpr std::size_t kBatchBytes = 400, kRunBytes = 144, kWaitingRunBytes = 48, kForgottenBytes = 128;
  const auto runs = static_cast<std::size_t>(members_.tally().runs + followers_.tally().runs);
  return batches_.size() * kBatchBytes + 2 * name_bytes_ + runs * kRunBytes +
         static_cast<std::size_t>(followers_.tally().runs) * kWaitingRunBytes +
         forgotten_.size() * kForgottenBytes;
}

// ---- new jobs -------------------------------------------------------------------------------------------

void JobBatches::announce(JoinJobBatches join) {
  group_ = join.group;
  announced_ = std::move(join);
}

void JobBatches::drop_announcement() {
  announced_.reset();
  settle();
}

void JobBatches::take_records(Offset base, Offset end, bool has_records) {
  if (!announced_ || announced_->base != base) return drop_announcement();
  const JoinJobBatches announced = *std::exchange(announced_, std::nullopt);
  if (announced.has_level12_rules) forget_earlier_runs(announced);
  for (const JoinJobBatches::Jobs& jobs : announced.jobs) {
    if (jobs.first < base || jobs.last >= end) continue;
    if (!jobs.after.empty()) join(jobs, true, end, false);
    if (!jobs.batch.empty()) join(jobs, false, end, announced.has_level12_rules);
  }
  if (!has_records) end_jobs(base, end - 1, End::kOther);
  if (announced.lacks_records) unseen_ = OffsetGap{unseen_ ? unseen_->from : base, end};
  settle();
  date_ended(announced.at_ms);
  ForgetJobBatches for_room{.due_ms = announced.at_ms};
  if (announced.has_level12_rules) for_room.needs = ForgetJobBatches::Needs{};
  while (const auto oldest = is_full() ? oldest_to_forget(for_room) : std::nullopt)
    forget_oldest(*oldest, for_room);
}

// A name begins anew with a flow that has ended. It also does with a member, if its batch has had a follower and stays
// only for its results or letters. A program that takes the same name each week relies on that.
void JobBatches::forget_earlier_runs(const JoinJobBatches& join) {
  const auto is_open = [this](JobBatchNumber step) {
    return members_.tally_of(step).open + followers_.tally_of(step).open > 0;
  };
  for (const std::string& flow : join.begun_flows) {
    const std::vector<JobBatchNumber> steps = steps_of(flow);
    if (std::ranges::any_of(steps, is_open)) continue;
    for (const JobBatchNumber step : steps) forget(step);
    for (const JoinJobBatches::Jobs& jobs : join.jobs)
      if (is_step_of(flow, jobs.batch)) forgotten_.erase(jobs.batch);
  }
  for (const JoinJobBatches::Jobs& jobs : join.jobs) {
    const auto batch = jobs.earlier == kNoOffset ? find(jobs.batch) : std::nullopt;
    if (!batch || followers_.tally_of(*batch).runs == 0) continue;
    const std::int64_t ended_ms = batches_.at(*batch).ended_ms;
    const std::int64_t kept_ms = ended_[1].contains({ended_ms, *batch}) ? kFailedKeptMs : kKeptMs;
    if (ended_ms > 0 && ended_ms <= join.at_ms - kept_ms) forget(*batch);
  }
  // The last forgotten batch may have taken the group with it.
  group_ = join.group;
}

JobBatchNumber JobBatches::find_or_add(const std::string& name, JobBatchNumber wanted) {
  if (const auto known = find(name)) return *known;
  if (batches_.contains(wanted)) wanted = JobBatchNumber(batches_.rbegin()->first.value + 1);
  batches_[wanted].name = name;
  numbers_[name] = wanted;
  name_bytes_ += name.size();
  return wanted;
}

// A job that returns counts only in the batch that has its earlier self. A later batch of that name is another one.
void JobBatches::join(const JoinJobBatches::Jobs& jobs, bool as_followers, Offset log_end,
                      bool notes_first_adds) {
  JobRuns& runs = as_followers ? followers_ : members_;
  const std::string& name = as_followers ? jobs.after : jobs.batch;
  const When when = as_followers ? jobs.when : When::kAccepted;
  RunState state{.when = when, .has_failed = when != When::kFailed, .waits = as_followers};
  if (jobs.earlier == kNoOffset) {
    state.batch = find_or_add(name, number_at(jobs.first, as_followers));
    return runs.put({jobs.first, jobs.last, state});
  }
  const auto batch = find(name);
  if (!batch) return;
  state.batch = *batch;
  const std::int64_t distance = jobs.first - jobs.earlier;
  const Offset last = std::min(jobs.last - distance, jobs.first - 1);
  for (auto run = runs.next_of(*batch, jobs.earlier); run && run->first <= last;
       run = runs.next_of(*batch, run->last + 1)) {
    run->last = std::min(run->last, last);
    runs.edit(run->first, run->last, [log_end](RunState& earlier) {
      if (earlier.has_failed && earlier.replaced_at == Offset(0)) earlier.replaced_at = log_end;
    });
    if (notes_first_adds) state.moved_by = run->state.moved_by + distance;
    runs.put({run->first + distance, run->last + distance, state});
  }
}

// ---- ends -----------------------------------------------------------------------------------------------

void JobBatches::follow(const share::Change& change, const OffsetGaps& gaps, bool keeps_outcomes) {
  using enum share::State;
  if (change.group != group_) return;
  const End usual = keeps_outcomes ? End::kElsewhere : End::kOther;
  if (change.kind == share::Change::Kind::kBegin) begin_anew(change.start, gaps, usual);
  const auto set_waiting = [this](Offset first, Offset last, bool waits) {
    followers_.edit(first, last, [waits](RunState& state) { state.waits = waits && state.is_open; });
  };
  for (const share::Part& part : change.parts) {
    if (part.state == kFinished || part.state == kArchiving)
      end_jobs(part.first, part.last,
               part.is_accepted || part.has_result() ? End::kAccepted
               : part.is_dead()                      ? End::kDead
                                                     : usual);
    else if (part.deliveries > 0)
      set_waiting(part.first, part.last, false);
    // The jobs of a lost page come back without their ranks, so the index holds them back again.
    else if (change.edit && change.ranks.empty())
      set_waiting(part.first, part.last, true);
  }
  for (const auto& [job, rank] : change.ranks) set_waiting(job, job, false);
  settle();
}

// Only an acceptance that the log names as one is a success. But a follower for a failure is meant to be cancelled.
void JobBatches::end_jobs(Offset first, Offset last, End end) {
  for (JobRuns* runs : {&members_, &followers_})
    runs->edit(first, last, [end](RunState& state) {
      // A job that waited for its dead letter may get a further try, if the queue has no letters any more.
      if (!state.is_open && (end != End::kAccepted || state.replaced_at != Offset(0))) return;
      state.is_open = state.waits = false;
      if (end == End::kElsewhere) return;
      state.has_failed = state.when == When::kFailed ? end == End::kDead : end != End::kAccepted;
      state.replaced_at = Offset(0);
    });
}

void JobBatches::open_jobs(JobRuns& runs, Offset first, Offset last, bool is_open) {
  const bool waits = is_open && &runs == &followers_;
  runs.edit(first, last, [is_open, waits](RunState& state) {
    state.is_open = is_open;
    state.waits = waits;
  });
}

// The jobs from the start on run again, so their followers wait again.
void JobBatches::begin_anew(Offset start, const OffsetGaps& gaps, End below_start) {
  end_jobs(Offset(0), start - 1, below_start);
  for (JobRuns* runs : {&members_, &followers_}) open_jobs(*runs, start, share::kOffsetMax, true);
  for (const OffsetGap& gap : gaps.all()) end_jobs(gap.from, gap.to - 1, End::kElsewhere);
}

void JobBatches::lose(const OffsetGap& gap, bool keeps_outcomes) {
  end_jobs(gap.from, gap.to - 1, keeps_outcomes ? End::kElsewhere : End::kOther);
  settle();
}

// ---- other clusters -------------------------------------------------------------------------------------

void JobBatches::apply(const JobBatchPage& page, const Jobs& jobs) {
  group_ = page.group;
  JobRuns& runs = page.of_followers ? followers_ : members_;
  runs.erase(page.from, page.to - 1);
  for (const JobBatchPage::Row& row : page.rows) {
    JobRun run = row.run;
    run.state.batch = find_or_add(row.batch, run.state.batch);
    run.state.is_open = run.state.waits = false;
    runs.put(run);
    for (Offset at = std::max(run.first, jobs.log_start); at <= run.last;) {
      const share::Part part =
          jobs.window == nullptr ? share::Part{at, run.last} : jobs.window->part_from(at);
      const Offset last = std::min(part.last, run.last);
      if (part.state != share::State::kFinished && part.state != share::State::kArchiving)
        open_jobs(runs, at, last, true);
      at = last + 1;
    }
  }
  for (const OffsetGap& gap : jobs.gaps.all())
    open_jobs(runs, std::max(gap.from, page.from), std::min(gap.to, page.to) - 1, false);
  if (unseen_ && !page.of_followers && page.from <= unseen_->from) {
    unseen_->from = std::max(unseen_->from, page.to);
    if (!unseen_->is_valid()) unseen_.reset();
  }
  settle();
}

// Any batch may have lost a failed member among the unseen offsets. A follower without a run waits for an operator.
void JobBatches::promote() {
  if (!std::exchange(unseen_, std::nullopt)) return;
  for (auto run = followers_.next(Offset(0)); run; run = followers_.next(run->last + 1))
    if (run->state.waits) followers_.erase(run->first, run->last);
  settle();
}

// ---- forgetting -----------------------------------------------------------------------------------------

void JobBatches::apply(const ForgetJobBatches& forget) {
  date_ended(forget.at_ms);
  // The older batches may free enough memory. If they do not, a further command comes.
  const bool has_older = forget.needs && forget.lacks_memory && oldest_beyond(forget.due_ms, {});
  while (const auto oldest = has_older ? oldest_beyond(forget.due_ms, {}) : oldest_to_forget(forget))
    forget_oldest(*oldest, forget);
  if (forget.needs) forgotten_.erase_until(forget.due_ms - forget.needs->results_ms);
  settle();
}

void JobBatches::forget_oldest(JobBatchNumber number, const ForgetJobBatches& forget) {
  if (forget.needs && (forget.lacks_memory || is_full()) && followers_.tally_of(number).runs == 0)
    forgotten_.add(batches_.at(number).name, batches_.at(number).ended_ms);
  this->forget(number);
}

void JobBatches::date_ended(std::int64_t at_ms) {
  for (const JobBatchNumber number : std::exchange(undated_, {})) {
    batches_.at(number).ended_ms = std::max<std::int64_t>(at_ms, 1);
    sort_in(number);
  }
}

void JobBatches::forget(JobBatchNumber number) {
  members_.erase_batch(number);
  followers_.erase_batch(number);
  settle();
}

// ---- derived state --------------------------------------------------------------------------------------

void JobBatches::settle() {
  std::set<JobBatchNumber> touched = members_.take_touched();
  touched.merge(followers_.take_touched());
  for (const JobBatchNumber number : touched) sort_in(number);
  if (is_empty()) group_.clear();
}

void JobBatches::sort_in(JobBatchNumber number) {
  Batch& batch = batches_.at(number);
  due_.erase(number);
  undated_.erase(number);
  for (Ended& ended : ended_) ended.erase({batch.ended_ms, number});
  const RunTally members = members_.tally_of(number), followers = followers_.tally_of(number);
  if (members.runs + followers.runs == 0) {
    name_bytes_ -= batch.name.size();
    numbers_.erase(batch.name);
    batches_.erase(number);
  } else if (members.open + followers.open > 0) {
    batch.ended_ms = 0;
    if (members.open == 0 && followers.waiting > 0) due_.insert(number);
  } else if (batch.ended_ms == 0) {
    undated_.insert(number);
  } else {
    ended_.at(members.failed + followers.failed > 0 ? 1 : 0).emplace(batch.ended_ms, number);
  }
}

// ---- saved ----------------------------------------------------------------------------------------------

struct JobBatches::Fields : StoredJobBatchFields {
  using StoredJobBatchFields::fields;
  static void fields(auto& io, Is<Batch> auto& self) {
    io(self.name, self.ended_ms);
    io.require(is_batch_name(self.name) && is_time(self.ended_ms));
  }
  static void fields(auto& io, Is<OffsetGap> auto& self) {
    io(self.from, self.to);
    io.require(self.is_valid());
  }
};

bool JobBatches::has_level12_state() const {
  return members_.has_returned() || followers_.has_returned() || forgotten_.size() > 0 ||
         (announced_ && announced_->has_level12_rules);
}

void JobBatches::write(ByteWriter& out) const {
  write_fields(out, Fields{}, group_, batches_, members_, followers_, announced_, unseen_);
  if (has_level12_state()) forgotten_.write(out);
}

bool JobBatches::read(ByteReader& in, bool is_of_level12) {
  *this = JobBatches();
  if (!read_fields(in, Fields{}, group_, batches_, members_, followers_, announced_, unseen_)) return false;
  if ((is_of_level12 && !forgotten_.read(in)) || has_level12_state() != is_of_level12) return false;
  std::set<JobBatchNumber> with_runs = members_.take_touched();
  with_runs.merge(followers_.take_touched());
  if (with_runs.size() != batches_.size() || members_.tally().waiting > 0) return false;
  for (const auto& [number, batch] : batches_) {
    const bool is_sound = with_runs.contains(number) && number.value / 3 * 2 < Fields::kNumberEnd;
    if (!is_sound || !numbers_.emplace(batch.name, number).second) return false;
    name_bytes_ += batch.name.size();
    sort_in(number);
  }
  return group_.empty() == is_empty();
}

bool operator==(const JobBatches& a, const JobBatches& b) {
  const auto stored = [](const JobBatches& of) {
    return std::tie(of.group_, of.batches_, of.members_, of.followers_, of.announced_, of.unseen_,
                    of.forgotten_);
  };
  return stored(a) == stored(b);
}

std::string JobBatches::broken_invariant() const {
  for (const JobRuns* runs : {&members_, &followers_})
    if (std::string what = runs->broken_invariant(); !what.empty()) return what;
  ByteWriter out;
  write(out);
  const Slice saved = out.take();
  ByteReader in(saved.bytes());
  JobBatches anew;
  if (!anew.read(in, has_level12_state()) || anew != *this) return "the batches differ from their runs";
  const auto derived = [](const JobBatches& of) {
    return std::tie(of.numbers_, of.name_bytes_, of.due_, of.undated_, of.ended_);
  };
  return derived(anew) == derived(*this) ? "" : "the lists of due and ended batches differ from the runs";
}

}  // namespace kontiki::partition
