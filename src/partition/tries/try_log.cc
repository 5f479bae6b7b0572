#include "partition/tries/try_log.h"

#include "partition/tries/try_fields.h"
#include "share/standing.h"
#include "share/worker_output.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <set>
#include <string_view>
#include <utility>
#include <variant>

namespace kontiki::partition {
namespace {

// An HTTP take without a name has a random member id, which names no worker.
std::string worker_of_try(const share::Lock& lock) {
  Taker taker = lock.taker();
  std::string name = std::move(taker.name);
  if (taker.kind == Taker::Kind::kMember) name = lock.member;
  if (name.size() > kTryWorkerBytesMax) name.resize(kTryWorkerBytesMax);
  return name;
}

}  // namespace

// One change of the queue's own group, with the state before it.
struct TryLog::Step {
  const share::Change& change;
  const share::Window& window;
  const std::set<Offset>& revoked;
  // The change is part of another command, so no worker has caused it.
  bool is_of_operator = false;
  std::optional<share::VerdictKind> verdict = share::verdict_in(change);

  std::int64_t ms() const { return change.decided_ms > 0 ? change.decided_ms : -1; }

  TryOutcome outcome_of(const share::Part& part, const Running& run) const {
    using enum TryOutcome;
    using Kind = share::VerdictKind;
    const bool is_finished = part.state == share::State::kFinished;
    if (is_of_operator) return is_finished ? kCancelled : kReturned;
    if (verdict == Kind::kGiveBack) return part.wait_ms > 0 || !part.reason.empty() ? kSnoozed : kReturned;
    if (verdict == Kind::kReject || part.cause == share::Cause::kRejected) return kRejected;
    if (verdict == Kind::kRelease) return kFailed;
    if (verdict == Kind::kAccept || part.has_result() || (is_finished && !run.is_dropped)) return kAccepted;
    // A Kafka client gives no reason, so only the leader can have announced this one.
    return run.current.error.empty() ? kFailed : kLost;
  }
};

void TryLog::prepare(const std::string& queue, std::int64_t now_ms) {
  if (queue_.empty()) queue_ = queue;
  now_ms_ = now_ms;
}

void TryLog::note(const Command& command, const share::Groups& groups, const share::JobNotes& notes) {
  const auto note_change = [&](const share::Change& change, bool is_of_operator) {
    static const share::Window kNotBegun;
    if (change.group != queue_) return;
    const share::Window* window = groups.find(queue_);
    if (change.kind != share::Change::Kind::kParts) {
      running_.clear();
      histories_ = {};
      run_times_ = {};
      window = change.kind == share::Change::Kind::kBegin ? &kNotBegun : nullptr;
    }
    if (window != nullptr) follow({change, *window, notes.revoked(), is_of_operator});
  };
  if (const auto* change = std::get_if<share::Change>(&command)) return note_change(*change, false);
  if (const auto* plan = std::get_if<MovePlan>(&command)) return note_change(plan->share_change(), true);
  if (const auto* noted = std::get_if<share::NoteJobs>(&command)) announce(*noted);
  if (const auto* save = std::get_if<SaveSteps>(&command); save != nullptr && !save->awaited.empty())
    if (const auto at = isolate(save->job, save->job); at != running_.end() && at->first == save->job)
      at->second.current.outcome = TryOutcome::kSnoozed;
  const auto note_all = [&](const auto& one) {
    if constexpr (requires { one.changes; })
      for (const share::Change& change : one.changes) note_change(change, true);
  };
  std::visit(note_all, command);
}

TryLog::RunningJobs::iterator TryLog::isolate(Offset first, Offset last) {
  const auto split = [this](Offset at) {
    const auto next = running_.lower_bound(at);
    if (next == running_.begin() || std::prev(next)->second.last < at) return next;
    Running& left = std::prev(next)->second;
    const auto right = running_.emplace_hint(next, at, left);
    left.last = at - 1;
    return right;
  };
  split(last + 1);
  return split(first);
}

void TryLog::announce(const share::NoteJobs& note) {
  for (const auto& [first, last, text] : note.failures) {
    const std::string_view error = share::split_reason(text).reason;
    for (auto at = isolate(first, last); at != running_.end() && at->first <= last; ++at)
      at->second.current.error = error;
    // A verdict may come after its lock has ended.
    for (Offset job = histories_.next(first); job <= last && job < share::kOffsetMax;
         job = histories_.next(job + 1))
      if (auto lost = running(job) == nullptr ? histories_.take_lost(job) : std::nullopt) {
        lost->error = error;
        histories_.add(job, std::move(*lost), now_ms_);
      }
  }
  for (const share::Part& part : note.dropped)
    for (auto at = isolate(part.first, part.last); at != running_.end() && at->first <= part.last; ++at)
      at->second.is_dropped = true;
}

void TryLog::follow(const Step& step) {
  for (const share::Part& part : step.change.parts)
    part.state == share::State::kAcquired ? begin_tries(step, part) : end_tries(step, part);
}

// A new try raises the count of deliveries. An extension leaves it, also one that comes after the lock has ended.
void TryLog::begin_tries(const Step& step, const share::Part& part) {
  for (Offset first = part.first; first <= part.last;) {
    const share::Part before = step.window.part_from(first);
    const Offset last = std::min(before.last, part.last);
    const bool is_counted = before.deliveries != part.deliveries;
    if (is_counted || (part.deliveries == INT16_MAX && before.state != share::State::kAcquired)) {
      auto at = isolate(first, last);
      while (at != running_.end() && at->first <= last) at = running_.erase(at);
      JobTry begun{
          .attempt = part.deliveries, .started_ms = step.ms(), .worker = worker_of_try(step.change.lock)};
      running_.emplace_hint(at, first, Running{last, std::move(begun)});
    } else if (before.state != share::State::kAcquired) {
      resume_lost_tries(first, last);
      for (auto at = isolate(first, last); at != running_.end() && at->first <= last; ++at)
        at->second.current.error.clear();
    }
    first = last + 1;
  }
}

void TryLog::resume_lost_tries(Offset first, Offset last) {
  for (Offset job = histories_.next(first); job <= last && job < share::kOffsetMax;
       job = histories_.next(job + 1))
    if (auto lost = running(job) == nullptr ? histories_.take_lost(job) : std::nullopt) {
      lost->outcome = TryOutcome::kRunning;
      lost->ended_ms = -1;
      running_.emplace(job, Running{job, std::move(*lost)});
    }
}

void TryLog::end_tries(const Step& step, const share::Part& part) {
  using enum TryOutcome;
  // A clock that was years ahead must not keep tries for years.
  const std::int64_t at_ms = step.ms() < 0 ? now_ms_ : std::min(step.ms(), now_ms_);
  if (step.verdict) resume_lost_tries(part.first, part.last);
  for (auto job = step.revoked.lower_bound(part.first); job != step.revoked.end() && *job <= part.last; ++job)
    isolate(*job, *job);
  for (auto at = isolate(part.first, part.last); at != running_.end() && at->first <= part.last;
       at = running_.erase(at)) {
    JobTry& ended = at->second.current;
    // A SaveSteps has announced a wait. The job's steps tell of it, and its history keeps the room for failed tries.
    if (ended.outcome == kSnoozed && step.verdict == share::VerdictKind::kGiveBack &&
        !step.revoked.contains(at->first))
      continue;
    ended.outcome = step.revoked.contains(at->first) ? kCancelled : step.outcome_of(part, at->second);
    ended.ended_ms = step.ms();
    if (ended.outcome == kAccepted || ended.outcome == kReturned)
      ended.error.clear();
    else if (ended.outcome == kSnoozed || (part.is_dead() && !part.reason.empty()))
      ended.error = share::split_reason(part.reason).reason;
    keep(at->first, at->second.last, ended, at_ms);
  }
  if (part.state == share::State::kFinished) histories_.finish(part.first, part.last, at_ms);
}

void TryLog::keep(Offset first, Offset last, const JobTry& ended, std::int64_t at_ms) {
  // More histories than these would not fit anyway.
  constexpr std::int64_t kJobsMax = 100'000;
  const bool is_accepted = ended.outcome == TryOutcome::kAccepted;
  if (!is_accepted) first = std::max(first, last - kJobsMax);
  while (first <= last) {
    const Offset job = is_accepted ? histories_.next(first) : first;
    if (first < job) run_times_.add(first, std::min(job - 1, last), ended, at_ms);
    if (job <= last) histories_.add(job, ended, at_ms);
    first = job + 1;
  }
}

const TryLog::Running* TryLog::running(Offset job) const {
  const auto next = running_.upper_bound(job);
  return next != running_.begin() && std::prev(next)->second.last >= job ? &std::prev(next)->second : nullptr;
}

std::int64_t TryLog::started_ms(Offset job) const {
  const Running* run = running(job);
  return run == nullptr ? -1 : run->current.started_ms;
}

std::map<Offset, JobHistory> TryLog::find(std::span<const Offset> jobs, const share::Window& window) const {
  std::map<Offset, JobHistory> found;
  std::set<Offset> ended;
  for (const Offset job : jobs) {
    JobHistory& history = found[job] = histories_.of(job);
    if (const Running* run = running(job)) history.add(run->current);
    const share::Part part = window.part_from(job);
    if (history.tries.empty() && (part.state == share::State::kFinished || part.has_result()))
      ended.insert(job);
  }
  for (auto& [job, accepted] : run_times_.find(std::move(ended))) found[job].add(std::move(accepted));
  return found;
}

struct TryLog::Fields : TryFields {
  using TryFields::fields;
  void fields(auto& io, Is<Running> auto& self) const { io(self.last, self.current, self.is_dropped); }
};

void TryLog::write(ByteWriter& out) const {
  write_fields(out, Fields{}, running_);
  histories_.write(out);
  run_times_.write(out);
}

bool TryLog::read(ByteReader& in) {
  running_.clear();
  if (!read_fields(in, Fields{}, running_)) return false;
  Offset from(0);
  for (const auto& [first, run] : running_) {
    if (first < from || !share::is_stored_range(first, run.last)) return false;
    from = run.last + 1;
  }
  return histories_.read(in) && run_times_.read(in);
}

}  // namespace kontiki::partition
