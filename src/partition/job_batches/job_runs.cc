#include "partition/job_batches/job_runs.h"

#include "partition/job_batches/job_batch_fields.h"

#include <algorithm>

namespace kontiki::partition {
namespace {

JobRun run_from(JobRun run, Offset from) {
  run.first = std::max(run.first, from);
  return run;
}

void count_in(RunTally& tally, const JobRun& run, std::int64_t sign) {
  const std::int64_t jobs = sign * (run.last - run.first + 1);
  tally.runs += sign;
  if (run.state.waits) tally.waiting += jobs;
  if (run.state.is_open)
    tally.open += jobs;
  else if (run.state.replaced_at == Offset(0))
    (run.state.has_failed ? tally.failed : tally.succeeded) += jobs;
}

}  // namespace

RunTally JobRuns::tally_of(JobBatchNumber batch) const {
  const auto at = tallies_.find(batch);
  return at == tallies_.end() ? RunTally() : at->second;
}

std::optional<RunState> JobRuns::state_of(Offset job) const {
  const auto run = next(job);
  return run && run->first == job ? std::optional(run->state) : std::nullopt;
}

std::optional<JobRun> JobRuns::next(Offset from) const {
  const auto at = runs_.lower_bound(from);
  return at == runs_.end() ? std::nullopt : std::optional(run_from(at->second, from));
}

std::optional<JobRun> JobRuns::next_of(JobBatchNumber batch, Offset from) const {
  return next_in(places_, batch, from);
}

std::optional<JobRun> JobRuns::next_waiting_of(JobBatchNumber batch, Offset from) const {
  return next_in(waiting_places_, batch, from);
}

std::optional<JobRun> JobRuns::next_returned_of(JobBatchNumber batch, Offset from) const {
  return next_in(returned_places_, batch, from);
}

std::optional<JobRun> JobRuns::next_in(const Places& places, JobBatchNumber batch, Offset from) const {
  const auto at = places.lower_bound({batch, from});
  if (at == places.end() || at->first != batch) return std::nullopt;
  return run_from(runs_.at(at->second), from);
}

void JobRuns::put(const JobRun& run) {
  erase(run.first, run.last);
  JobRun joined = run;
  if (const auto left = runs_.find(run.first - 1); left != runs_.end() && left->second.state == run.state) {
    joined.first = left->second.first;
    remove(left);
  }
  const auto right = runs_.upper_bound(run.last);
  if (right != runs_.end() && right->second.first == run.last + 1 && right->second.state == run.state) {
    joined.last = right->second.last;
    remove(right);
  }
  add(joined);
}

void JobRuns::edit(Offset first, Offset last, const std::function<void(RunState&)>& change) {
  for (auto run = next(first); run && run->first <= last; run = next(run->last + 1)) {
    run->last = std::min(run->last, last);
    const RunState before = run->state;
    change(run->state);
    if (run->state != before) put(*run);
  }
}

void JobRuns::erase(Offset first, Offset last) {
  while (first <= last) {
    const auto at = runs_.lower_bound(first);
    if (at == runs_.end() || at->second.first > last) return;
    const JobRun run = at->second;
    remove(at);
    if (run.first < first) add({run.first, first - 1, run.state});
    if (run.last > last) add({last + 1, run.last, run.state});
  }
}

void JobRuns::erase_batch(JobBatchNumber batch) {
  while (const auto run = next_of(batch, Offset(0))) remove(runs_.find(run->last));
}

void JobRuns::add(const JobRun& run) {
  runs_.emplace_hint(runs_.end(), run.last, run);
  places_.emplace_hint(places_.end(), run.state.batch, run.last);
  if (run.state.waits) waiting_places_.emplace(run.state.batch, run.last);
  if (run.state.moved_by != 0) returned_places_.emplace(run.state.batch, run.last);
  count(run, 1);
}

void JobRuns::remove(Runs::iterator at) {
  const JobRun run = at->second;
  runs_.erase(at);
  places_.erase({run.state.batch, run.last});
  if (run.state.waits) waiting_places_.erase({run.state.batch, run.last});
  if (run.state.moved_by != 0) returned_places_.erase({run.state.batch, run.last});
  count(run, -1);
}

void JobRuns::count(const JobRun& run, std::int64_t sign) {
  const auto tally = tallies_.try_emplace(run.state.batch).first;
  count_in(tally->second, run, sign);
  if (tally->second.runs == 0) tallies_.erase(tally);
  count_in(all_, run, sign);
  touched_.insert(run.state.batch);
}

void JobRuns::write(ByteWriter& out) const {
  out.fixed(static_cast<std::uint32_t>(runs_.size()));
  for (const auto& [last, run] : runs_) write_fields(out, StoredJobBatchFields{}, run);
}

bool JobRuns::read(ByteReader& in) {
  *this = JobRuns();
  FieldReader reader(in, StoredJobBatchFields{});
  return reader.each<JobRun>([this](const JobRun& run) {
    const JobRun* before = runs_.empty() ? nullptr : &runs_.rbegin()->second;
    if (before != nullptr &&
        (run.first <= before->last || (run.first == before->last + 1 && run.state == before->state)))
      return false;
    add(run);
    return true;
  });
}

std::string JobRuns::broken_invariant() const {
  JobRuns derived;
  for (const auto& [last, run] : runs_) {
    if (run.last != last || run.first > last) return "a run stands at a wrong offset";
    if (run.state.waits && !run.state.is_open) return "a job waits after its end";
    derived.put(run);
  }
  if (derived.runs_ != runs_) return "two runs overlap, or could be one";
  if (derived.places_ != places_ || derived.waiting_places_ != waiting_places_ ||
      derived.returned_places_ != returned_places_)
    return "the places of a batch differ from its runs";
  return derived.tallies_ == tallies_ && derived.all_ == all_ ? "" : "the counts differ from the runs";
}

}  // namespace kontiki::partition
