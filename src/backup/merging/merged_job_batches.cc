#include "backup/merging/merged_job_batches.h"

#include "backup/contents/job_batch_facts.h"
#include "base/check.h"

#include <algorithm>
#include <ranges>
#include <utility>

namespace kontiki::backup {
namespace {

struct JobBatchSize {
  std::int64_t number = 0;
  std::int64_t members = 0;
  friend bool operator==(const JobBatchSize&, const JobBatchSize&) = default;
};

std::map<std::string_view, JobBatchSize> batch_sizes(const JobBatchRuns& runs) {
  std::map<std::string_view, JobBatchSize> sizes;
  for (const JobBatchRun& run : std::views::values(runs.followers))
    sizes[run.batch].number = run.batch_number;
  for (const JobBatchRun& run : std::views::values(runs.members)) {
    sizes[run.batch].number = run.batch_number;
    if (!run.is_replaced) sizes[run.batch].members += run.last - run.first + 1;
  }
  return sizes;
}

// Visits the offsets of the jobs that have failed, and have no replacement.
void for_each_failure(const JobStates& states, const JobBatchRuns::ByOffset& runs,
                      const std::function<void(const JobBatchRun&, std::int64_t)>& visit) {
  for (const JobBatchRun& run : std::views::values(runs))
    for (std::int64_t offset = run.first; run.has_failed && !run.is_replaced && offset <= run.last; ++offset)
      if (!states.unfinished(0, offset)) visit(run, offset);
}

}  // namespace

MergedJobBatches::Batch* MergedJobBatches::batch_named(std::optional<std::string_view> name) {
  if (!name) return nullptr;
  auto found = batches_.find(*name);
  if (found == batches_.end()) {
    found = batches_.emplace(*name, Batch{}).first;
    found->second.name = found->first;
  }
  return &found->second;
}

MergedJobBatches::Role MergedJobBatches::role_of(const RecordView& job) {
  const JobBatchFields fields = batch_fields_in(job);
  const When when = parse_when(fields.when.value_or("")).value_or(When::kAccepted);
  return {batch_named(fields.batch), batch_named(fields.after), std::to_underlying(when)};
}

MergedJobBatches::Role MergedJobBatches::role_at(std::int64_t offset) {
  const JobBatchRun* member = present_.batches().member_at(offset);
  const JobBatchRun* follower = present_.batches().follower_at(offset);
  return {member == nullptr ? nullptr : batch_named(member->batch),
          follower == nullptr ? nullptr : batch_named(follower->batch),
          follower == nullptr ? 0 : follower->when};
}

// A batch counts the cancelling of such a follower as its success. So it replaces nothing, and any place of its role will do.
bool MergedJobBatches::is_for_failure(const Role& role) {
  const auto& [joined, followed, when] = role;
  return joined == nullptr && when == std::to_underlying(When::kFailed);
}

bool MergedJobBatches::has_failed_at(std::int64_t offset) const {
  const JobBatchRun* member = present_.batches().member_at(offset);
  const JobBatchRun* run = member != nullptr ? member : present_.batches().follower_at(offset);
  return run != nullptr && run->has_failed && !run->is_replaced && !present_.unfinished(0, offset);
}

void MergedJobBatches::add_lacking(std::int64_t line, const RecordView& job) {
  Job one{line, role_of(job)};
  if (!is_made_anew_ && job.partition == 0 && role_at(job.offset) == one.role) {
    const JobBatchRun* member = present_.batches().member_at(job.offset);
    const JobBatchRun* run = member != nullptr ? member : present_.batches().follower_at(job.offset);
    // A batch remembers an acceptance longer than the queue does.
    one.decision.is_added = run == nullptr || run->has_failed || run->is_replaced || is_for_failure(one.role);
    if (has_failed_at(job.offset) || is_for_failure(one.role)) one.decision.place = job.offset;
  }
  jobs_.push_back(one);
}

void MergedJobBatches::add_dead(std::int64_t line, const RecordView& job,
                                const PresentJobs::DeadFollower& dead, bool may_return) {
  const Role role = role_of(job);
  const JobBatchRun* run = present_.batches().follower_at(dead.job_offset);
  if (run == nullptr || role_at(dead.job_offset) != role) return;
  if (run->is_replaced)
    stale_letters_.push_back(dead);
  else if (may_return && has_failed_at(dead.job_offset))
    jobs_.push_back({line, role, {.place = dead.job_offset}, dead});
}

// All failed members of such a batch were unfinished at the backup, or have failed before it and kept their offsets.
std::set<std::string_view> MergedJobBatches::unchanged_batches() const {
  const auto sizes = batch_sizes(present_.batches());
  std::set<std::string_view> names;
  for (const auto& [name, size] : batch_sizes(saved_.batches()))
    if (const auto now = sizes.find(name); now != sizes.end() && now->second == size) names.insert(name);
  for_each_failure(saved_, saved_.batches().members, [&](const JobBatchRun& run, std::int64_t offset) {
    if (!has_failed_at(offset)) names.erase(run.batch);
  });
  return names;
}

// A restore, a redrive or an earlier merge has moved some jobs, and their records may be purged. If the lacking jobs of one
// role are as many as its free places, both are the same jobs. Otherwise a job might hide the failure of another one.
void MergedJobBatches::find_other_places() {
  std::map<Role, std::vector<Job*>> lacking;
  std::set<std::int64_t> taken;
  for (Job& job : jobs_)
    if (job.decision.is_added && job.decision.place == kNoPlace) lacking[job.role].push_back(&job);
  if (lacking.empty() || is_made_anew_) return;
  for (const Job& job : jobs_) taken.insert(job.decision.place);
  const auto note_old_failure = [&](const JobBatchRun&, std::int64_t offset) { taken.insert(offset); };
  for_each_failure(saved_, saved_.batches().members, note_old_failure);
  for_each_failure(saved_, saved_.batches().followers, note_old_failure);

  std::map<Role, std::vector<std::int64_t>> places;
  const auto note_place = [&](const JobBatchRun&, std::int64_t offset) {
    if (!taken.contains(offset) && !with_letters_.contains(offset)) places[role_at(offset)].push_back(offset);
  };
  for_each_failure(present_, present_.batches().members, note_place);
  for_each_failure(present_, present_.batches().followers, [&](const JobBatchRun& run, std::int64_t offset) {
    if (present_.batches().member_at(offset) == nullptr) note_place(run, offset);
  });
  const std::set<std::string_view> unchanged = unchanged_batches();
  const auto is_unchanged = [&](const Batch* batch) {
    return batch == nullptr || unchanged.contains(batch->name);
  };
  for (const JobBatchRun& run : std::views::values(present_.batches().followers)) {
    const Role role = role_at(run.first);
    if (is_for_failure(role) && !run.has_failed && lacking.contains(role))
      places[role].assign(lacking[role].size(), run.first);
  }
  for (const auto& [role, jobs] : lacking) {
    const auto& [joined, followed, when] = role;
    const std::vector<std::int64_t>& free = places[role];
    if (free.size() != jobs.size() || !is_unchanged(joined) || !is_unchanged(followed)) continue;
    for (std::size_t i = 0; i < jobs.size(); ++i) jobs[i]->decision.place = free[i];
  }
}

void MergedJobBatches::count_failures() {
  for_each_failure(present_, present_.batches().members,
                   [this](const JobBatchRun& run, std::int64_t) { ++batch_named(run.batch)->failed; });
}

// Requires decisions for all members of the batch that the job follows. `complete` gets a batch whose last member this is.
void MergedJobBatches::decide(Job& job, std::vector<Batch*>& complete) {
  const auto& [joined, followed, when] = job.role;
  Decision& decision = job.decision;
  job.is_decided = true;
  if (followed != nullptr) {
    // The batch would not wait for a member without a place.
    if (followed->has_stray) decision.place = kNoPlace;
    if (job.dead) decision.is_added = followed->failed == 0 && !followed->has_stray;
    if (decision.is_added) decision.pass = followed->last.first + (followed->last.second > job.line ? 1 : 0);
  }
  if (joined == nullptr) return;
  if (decision.is_added) {
    joined->last = std::max(joined->last, {decision.pass, job.line});
    joined->has_stray |= decision.place == kNoPlace;
    if (decision.place != kNoPlace) --joined->failed;
  }
  if (--joined->undecided == 0) complete.push_back(joined);
}

void MergedJobBatches::seal() {
  // Jobs with equal content have one letter between them.
  std::set<std::int64_t> named;
  std::erase_if(jobs_,
                [&named](const Job& job) { return job.dead && !named.insert(job.decision.place).second; });
  for (Job& job : jobs_)
    if (!job.dead && named.contains(job.decision.place)) job.decision.place = kNoPlace;
  find_other_places();
  count_failures();
  for (std::size_t i = 0; i < jobs_.size(); ++i) {
    const auto& [joined, followed, when] = jobs_[i].role;
    if (joined != nullptr) ++joined->undecided;
    if (followed != nullptr) followed->followers.push_back(i);
  }
  std::vector<Batch*> complete;
  for (Batch& batch : std::views::values(batches_))
    if (batch.undecided == 0) complete.push_back(&batch);
  for (Job& job : jobs_)
    if (std::get<1>(job.role) == nullptr) decide(job, complete);
  while (!complete.empty()) {
    const Batch* batch = complete.back();
    complete.pop_back();
    for (const std::size_t follower : batch->followers) decide(jobs_[follower], complete);
  }
  for (Job& job : jobs_) {
    // The job is part of a circle, or follows one.
    if (!job.is_decided) job.decision = {.is_added = job.decision.is_added && !job.dead};
    if (job.dead && job.decision.is_added) stale_letters_.push_back(*job.dead);
    const std::size_t pass = job.decision.pass;
    if (pass >= first_lines_.size()) first_lines_.resize(pass + 1, INT64_MAX);
    first_lines_[pass] = std::min(first_lines_[pass], job.line);
  }
  check_invariants();
}

void MergedJobBatches::check_invariants() const {
  CHECK(std::ranges::is_sorted(jobs_, {}, &Job::line));
  std::vector<std::int64_t> places;
  for (const Job& job : jobs_) {
    if (!job.decision.is_added || job.decision.place == kNoPlace) continue;
    if (!is_for_failure(job.role)) places.push_back(job.decision.place);
    if (const Batch* followed = std::get<1>(job.role))
      CHECK(!followed->has_stray && followed->last < std::pair(job.decision.pass, job.line),
            "a follower comes behind its members");
  }
  std::ranges::sort(places);
  CHECK(std::ranges::adjacent_find(places) == places.end(), "a failed job is replaced once");
}

const MergedJobBatches::Decision* MergedJobBatches::decision_for(std::int64_t line) const {
  const auto job = std::ranges::lower_bound(jobs_, line, {}, &Job::line);
  return job == jobs_.end() || job->line != line ? nullptr : &job->decision;
}

std::int64_t MergedJobBatches::done_after(std::size_t pass) const {
  std::int64_t done = INT64_MAX;
  for (const std::int64_t line : first_lines_ | std::views::drop(pass + 1)) done = std::min(done, line - 1);
  return done;
}

MergedJobBatches::Strays MergedJobBatches::strays() const {
  Strays strays;
  for (const Job& job : jobs_) {
    if (!job.decision.is_added || job.decision.place != kNoPlace) continue;
    const auto& [joined, followed, when] = job.role;
    ++(followed != nullptr ? strays.followers : strays.members);
    const Batch* named = followed != nullptr ? followed : joined;
    if (strays.some_batch.empty() && named != nullptr) strays.some_batch = named->name;
  }
  return strays;
}

}  // namespace kontiki::backup
