#include "broker/queue/sharing/job_admin.h"

#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;

bool is_delay(share::Wait wait) {
  return wait == share::Wait::kDelay || wait == share::Wait::kLongDelay;
}

// Finishes the jobs that are not locked. A locked job stays with its member until the lock ends.
share::Change finishing_change(const std::string& group, const share::Window& window,
                               const std::vector<Offset>& jobs) {
  using enum share::State;
  share::Change change{.group = group, .start = {}, .lock = {}, .parts = {}};
  for (const Offset job : jobs) {
    const share::State state = window.part_from(job).state;
    if (state == kAvailable || state == kBackingOff || state == kParked)
      share::append(change.parts, {job, job, kFinished});
  }
  return change;
}

}  // namespace

// A leader takes a job with a given rank to be due. A job with a long delay joins the end of its key's order, and any
// other keeps its place.
void JobAdmin::end_delay(share::Change& change, Offset job) const {
  const share::Window& known = *log_.window(change.group);
  const share::JobIndex* jobs = log_.index(change.group);
  if (known.rank_of(job).is_given()) return;
  share::Rank rank{job, share::Rank::kOwnOffset - 1};
  if (jobs != nullptr && jobs->waiting_of(job).wait == share::Wait::kLongDelay &&
      settings_of(change.group).is_ordered) {
    share::Rank last = known.last_rank();
    for (const share::Change::Ranked& earlier : change.ranks) last = std::max(last, earlier.rank);
    const Offset end = std::max(jobs->end(), known.end());
    rank = end > last.place ? share::Rank{end, 0} : share::Rank{last.place, last.turn + 1};
  }
  change.ranks.push_back({job, rank});
}

void JobAdmin::end_restored_delays(share::Change& change) const {
  const share::JobIndex* jobs = log_.index(change.group);
  for (const share::Part& part : change.parts) {
    if (part.state == share::State::kAvailable && part.deliveries == 0)
      for (Offset at = part.first; at <= part.last; ++at) end_delay(change, at);
    if (jobs == nullptr || part.deliveries == 0) continue;
    for (Offset at = jobs->next_waiting(false, part.first, part.last); at <= part.last;
         at = jobs->next_waiting(false, at + 1, part.last))
      end_delay(change, at);
  }
}

share::NoteJobs JobAdmin::cancellation_of(const std::vector<Offset>& jobs) const {
  using enum share::State;
  share::NoteJobs note = journal_.new_note();
  for (const Offset job : jobs) {
    const auto has_not_ended = [job](const auto& group) {
      const share::State state = group.second.part_from(job).state;
      return state != kFinished && state != kArchiving;
    };
    if (std::ranges::any_of(log_.live().windows(), has_not_ended) && !revocations_.is_revoked(job))
      note.cancelled.push_back(job);
  }
  note.count = static_cast<std::uint32_t>(note.cancelled.size());
  for (const auto& [group, known] : log_.live().windows())
    if (share::Change change = finishing_change(group, known, note.cancelled); !change.is_empty())
      note.changes.push_back(std::move(change));
  return note;
}

share::NoteJobs JobAdmin::run_of(const std::vector<Offset>& jobs, bool runs_followers) const {
  share::NoteJobs note = journal_.new_note();
  share::Change change{.group = note.group, .start = {}, .lock = {}, .parts = {}};
  for (const Offset job : jobs) {
    const share::Part part = log_.window(note.group)->part_from(job);
    const share::JobIndex::Waiting waiting = log_.index(note.group)->waiting_of(job);
    const bool is_delayed = is_delay(waiting.wait) && (runs_followers || waiting.due_ms != share::kEndlessMs);
    if (!is_delayed && part.state != share::State::kBackingOff) continue;
    ++note.count;
    share::append(change.parts, {job, job, share::State::kAvailable, part.deliveries});
    if (is_delayed) end_delay(change, job);
  }
  if (!change.is_empty()) note.changes.push_back(std::move(change));
  return note;
}

// The late verdict of a worker that still lives names a delivery that no longer counts, so it is refused.
// A cancellation holds for every group, so a cancelled job ends in each of them.
share::NoteJobs JobAdmin::release_of(const std::vector<Offset>& jobs) const {
  using enum share::State;
  share::NoteJobs note = journal_.new_note();
  std::set<Offset> released;
  for (const auto& [group, known] : log_.live().windows()) {
    share::Change change{.group = group, .start = {}, .lock = {}, .parts = {}};
    for (const Offset job : jobs) {
      const share::Part part = known.part_from(job);
      if (part.state != kAcquired || (group != note.group && !revocations_.is_revoked(job))) continue;
      released.insert(job);
      share::append(change.parts,
                    {job, job, kAvailable, static_cast<std::int16_t>(std::max(part.deliveries - 1, 0))});
    }
    change.decided_ms = std::max<std::int64_t>(shard_.clock().wall_ms() + 1, 1);
    revocations_.finish_revoked(change);
    if (!change.is_empty()) note.changes.push_back(std::move(change));
  }
  note.count = static_cast<std::uint32_t>(released.size());
  return note;
}

bool JobAdmin::is_locked(Offset job) const {
  return std::ranges::any_of(log_.live().windows(), [job](const auto& one) {
    return one.second.part_from(job).state == share::State::kAcquired;
  });
}

void JobAdmin::steer(Request job_admin, SteeredDone done) {
  using kafka::ErrorCode;
  const std::string& group = host_.name().topic;
  if (const auto count = host_.partition().job_notes().count_of(job_admin.token))
    return done(ErrorCode::kNone, *count);
  const share::Window* known = log_.window(group);
  if (known == nullptr) starts_.await_start(group, nullptr);
  // A job behind an open transaction can be cancelled, but cannot run.
  const Offset end =
      job_admin.cancels ? host_.partition().high_watermark() : host_.partition().last_stable_offset();
  std::erase_if(job_admin.jobs, [&](Offset job) { return job < host_.log_start() || job >= end; });
  const share::JobIndex* jobs = log_.index(group);
  const bool knows_all = jobs != nullptr && (job_admin.jobs.empty() || job_admin.jobs.back() < jobs->end());
  if (known == nullptr || !log_.may_propose() || is_cancelling(job_admin.token) ||
      (!job_admin.cancels && !job_admin.releases && !knows_all))
    return done(ErrorCode::kRequestTimedOut, 0);
  if (job_admin.spares_locked) std::erase_if(job_admin.jobs, [this](Offset job) { return is_locked(job); });
  if (!job_admin.cancels && !job_admin.releases)
    std::erase_if(job_admin.jobs, [&](Offset job) {
      const auto awaited = host_.partition().steps().awaited_by(job);
      return awaited &&
             (!job_admin.ends_waits || (job_admin.spares_signals && *awaited == StepKind::kSignal));
    });
  std::vector<Offset> parked = job_admin.jobs;
  std::erase_if(parked, [known](Offset job) { return !known->parked().offsets().contains(job); });
  if (!parked.empty() && !job_admin.releases) {
    std::vector<Offset> all = job_admin.jobs;  // those in memory have to stay there
    return index_upkeep_.parking().await_rows(
        group, std::move(all),
        [this, later = std::move(job_admin), answer_to = std::move(done)](bool may) mutable {
          may ? steer(std::move(later), std::move(answer_to)) : answer_to(ErrorCode::kRequestTimedOut, 0);
        });
  }
  share::NoteJobs note = job_admin.cancels    ? cancellation_of(job_admin.jobs)
                         : job_admin.releases ? release_of(job_admin.jobs)
                                              : run_of(job_admin.jobs, job_admin.runs_followers);
  note.token = job_admin.token;
  // The answer rests on changes that the next leader may not have.
  if (note.count == 0)
    return log_.when_committed(
        [answer_to = std::move(done)](ErrorCode error) mutable { answer_to(error, 0); });
  std::vector<share::Part> all_parts;
  for (const share::Change& change : note.changes)
    all_parts.insert(all_parts.end(), change.parts.begin(), change.parts.end());
  if (!log_.live().has_room_for(all_parts)) return done(ErrorCode::kPolicyViolation, 0);
  if (!job_admin.cancels && !job_admin.releases && !end_waits(all_parts))
    return done(ErrorCode::kRequestTimedOut, 0);
  propose_steering(note, job_admin.releases, std::move(done));
}

// The end of a wait wakes its job, also if the run itself is not committed.
bool JobAdmin::end_waits(const std::vector<share::Part>& run) {
  if (steps_.is_unused()) return true;
  std::vector<partition::SaveSteps> endings;
  for (const share::Part& part : run)
    for (Offset job = part.first; job <= part.last; ++job) {
      if (steps_.has_uncommitted(job)) return false;
      partition::SaveSteps ending{.job = job};
      for (const partition::StepPlace& place : host_.partition().steps().places_of(job))
        if (place.is_awaited && place.kind != StepKind::kCall) ending.ended.push_back(place.key);
      if (!ending.ended.empty()) endings.push_back(std::move(ending));
    }
  for (partition::SaveSteps& ending : endings)
    if (log_.may_propose()) steps_.propose(std::move(ending), nullptr);
  return log_.may_propose();
}

void JobAdmin::propose_steering(const share::NoteJobs& note, bool releases, SteeredDone done) {
  revocations_.proposed(note.cancelled);
  auto committed = [this, releases, token = cancelling_.insert(note.token), cancelled = note.cancelled,
                    count = note.count, answer_to = std::move(done)](kafka::ErrorCode error) mutable {
    cancelling_.erase(token);
    revocations_.answered(cancelled);
    const bool is_done = error == kafka::ErrorCode::kNone;
    ShareMetrics& metrics = shard_.metrics().share;
    if (is_done)
      (releases ? metrics.locks_expired : cancelled.empty() ? metrics.run_early : metrics.cancelled) += count;
    answer_to(error, is_done ? count : 0);
  };
  if (releases) log_.wake_at_next_entry();
  // Members that wait are woken when a run is committed.
  log_.propose(partition::encode(note), note.changes, std::move(committed));
  index_upkeep_.tend_in(0);
}

}  // namespace kontiki::broker
