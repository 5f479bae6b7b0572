#include "broker/queue/steps/step_requests.h"

#include "base/printable.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"

#include <fmt/format.h>

#include <algorithm>
#include <unordered_map>
#include <utility>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;

// Both clocks are rounded down. A job that came a moment early would be delivered for nothing.
constexpr std::int64_t kWaitMarginMs = 2;

constexpr const char* kLockOfStepsEnded =
    "the worker no longer holds the job: its lock has ended, or the job is cancelled";

const char* name_of_kind(StepKind kind) {
  return kind == StepKind::kSleep ? "a sleep" : kind == StepKind::kCall ? "a call" : "a step";
}

JobDelivery delivery_of(const kafka::SaveStepsRequest& request) {
  return {Offset(request.offset), request.delivery_count, request.member_id};
}

share::Verdicts verdict_on(const JobDelivery& delivery, share::VerdictKind kind) {
  return {.member = delivery.member, .kind = kind, .records = {{delivery.job, delivery.deliveries}}};
}

}  // namespace

// ---- saving ---------------------------------------------------------------------------------------------

void StepRequests::save(kafka::SaveStepsRequest request, std::int64_t deadline_us, Saved done) {
  std::vector<StepKey> keys;
  keys.reserve(request.steps.size());
  for (const auto& step : request.steps)
    keys.push_back(key_of_step(static_cast<StepKind>(step.kind), step.name));
  const Offset job(request.offset);
  keeper_.decide(job, std::move(keys), deadline_us,
                 [this, asked = std::move(request), answer_to = std::move(done)](ErrorCode error,
                                                                                 ReadSteps read) mutable {
                   if (error != ErrorCode::kNone) return answer_to({error});
                   save_now(asked, std::move(read), std::move(answer_to));
                 });
}

void StepRequests::save_now(const kafka::SaveStepsRequest& request, ReadSteps read, Saved done) {
  const JobDelivery delivery = delivery_of(request);
  if (!keeper_.holds(delivery)) return refuse_without_lock(delivery, request.waits, std::move(done));
  if (host_.partition().children().awaits_steps(delivery.job))
    return done({ErrorCode::kRequestTimedOut, "the job's earlier steps have yet to come from its parent"});
  if (read.lost > 0) return reject_as_lost(delivery, std::move(done));
  auto saving = plan_saving(request, std::move(read.steps));
  if (!saving) return done({saving.error().error, std::move(saving.error().message)});
  // A delivery must be able to begin, and the end of a wait takes no further memory.
  if (!request.steps.empty())
    if (auto refusal = keeper_.refusal_of(delivery.job, saving->written))
      return done({refusal->error, std::move(refusal->message)});
  if (request.waits) return give_back(delivery, std::move(*saving), std::move(done));
  Slice told = encode_steps(saving->told);
  if (saving->written.empty()) return done({.steps = std::move(told)});
  keeper_.propose({.job = delivery.job, .steps = std::move(saving->written)},
                  [steps = std::move(told), answer_to = std::move(done)](ErrorCode error) mutable {
                    answer_to({error, {}, error == ErrorCode::kNone ? std::move(steps) : Slice()});
                  });
}

Result<StepRequests::Saving, StepRefusal> StepRequests::plan_saving(const kafka::SaveStepsRequest& request,
                                                                    JobSteps stored) const {
  std::erase_if(stored, std::mem_fn(&JobStep::is_forgotten));
  Saving saving{.written = end_due_waits(stored)};
  if (request.steps.empty()) return Saving{std::move(saving.written), std::move(stored)};

  std::unordered_map<StepKey, const JobStep*> by_key;
  for (const JobStep& step : stored) by_key.emplace(step.key(), &step);
  for (const auto& sent : request.steps) {
    const auto kind = static_cast<StepKind>(sent.kind);
    const auto found = kind == StepKind::kCursor ? by_key.end() : by_key.find(key_of_step(kind, sent.name));
    if (found == by_key.end()) {
      auto step = new_step(sent);
      if (!step) return unexpected(std::move(step.error()));
      if (is_wait(kind)) saving.told.push_back(*step);
      saving.written.push_back(std::move(*step));
    } else if (const JobStep& before = *found->second; before.kind != kind || before.name != sent.name) {
      return unexpected(StepRefusal{
          ErrorCode::kDuplicateResource,
          fmt::format("the job has saved '{}' as {}, so it cannot be {} now: give it another name",
                      printable(before.name), name_of_kind(before.kind), name_of_kind(kind))});
    } else {
      saving.told.push_back(before);
    }
  }
  return saving;
}

Result<JobStep, StepRefusal> StepRequests::new_step(const kafka::SaveStepsRequest::Step& sent) const {
  const auto kind = static_cast<StepKind>(sent.kind);
  const std::int64_t now_ms = std::max<std::int64_t>(shard_.clock().wall_ms(), 0);
  if (!is_wait(kind))
    return JobStep{kind, sent.is_error ? StepState::kFailed : StepState::kDone, sent.name, sent.value,
                   now_ms};
  if (kind == StepKind::kCall)
    return unexpected(StepRefusal{
        ErrorCode::kInvalidRequest,
        fmt::format("the job has made no call '{}', so it cannot wait for it", printable(sent.name))});
  const std::int64_t retention_ms = host_.replica()->retention().time_ms;
  if (host_.retention_policy().expires_jobs_itself() && retention_ms >= 0 && sent.wait_ms > retention_ms)
    return unexpected(StepRefusal{
        ErrorCode::kInvalidRequest,
        fmt::format(
            "the wait '{}' lasts {} ms, but the queue drops its jobs after {} ms: shorten the wait, or "
            "raise the queue's retention",
            printable(sent.name), sent.wait_ms, retention_ms)});
  return JobStep{.kind = kind,
                 .state = StepState::kOpen,
                 .name = sent.name,
                 .at_ms = now_ms,
                 .ends_ms = sent.wait_ms < 0 ? 0 : now_ms + 1 + sent.wait_ms};
}

// The due clock is never ahead, so no wait ends early. The order of the ends decides a race of waits.
JobSteps StepRequests::end_due_waits(JobSteps& steps) const {
  const std::int64_t due_ms = shard_.clock().due_ms();
  const auto due =
      std::ranges::stable_partition(steps, [&](const JobStep& step) { return !step.is_over_at(due_ms); });
  std::ranges::stable_sort(due, {}, &JobStep::ends_ms);
  for (JobStep& step : due) {
    step.state = state_after_time(step.kind);
    step.at_ms = due_ms;
  }
  return {due.begin(), due.end()};
}

// The pause grows with the age of the call. So even slow workers get past all such parents, to the children behind them.
std::optional<std::int64_t> StepRequests::postponement_of(Offset job, const JobStep& step) const {
  constexpr std::int64_t kPauseMsMin = 1'000, kPauseMsMax = 3'600'000;
  if (step.kind != StepKind::kCall || !step.is_open() ||
      host_.partition().calls().find(job, step.key()) != nullptr || keeper_.has_room_for_call(job))
    return std::nullopt;
  return std::clamp((shard_.clock().wall_ms() - step.at_ms) / 2, kPauseMsMin, kPauseMsMax);
}

// If only the first of the two commands is committed, the worker still holds the job, and repeats its request.
void StepRequests::give_back(const JobDelivery& delivery, Saving saving, Saved done) {
  partition::SaveSteps save{.job = delivery.job, .steps = std::move(saving.written)};
  const std::int64_t due_ms = shard_.clock().due_ms();
  std::int64_t wait_ms = share::kWaitMsMax;
  for (const JobStep& step : saving.told) {
    if (const auto pause_ms = postponement_of(delivery.job, step))
      wait_ms = std::min(wait_ms, *pause_ms);
    else
      save.awaited.push_back(step.key());
    if (!step.is_open())
      wait_ms = 0;
    else if (step.ends_ms != 0)
      wait_ms = std::min(wait_ms, std::max<std::int64_t>(step.ends_ms - due_ms, 0) + kWaitMarginMs);
  }
  if (!save.awaited.empty()) keeper_.propose(std::move(save), nullptr);
  if (!log_.may_propose()) return done({ErrorCode::kRequestTimedOut});
  share::Verdicts verdict = verdict_on(delivery, share::VerdictKind::kGiveBack);
  verdict.ms = wait_ms;
  verdict.keeps_place = true;
  rulings_.rule_now(host_.name().topic, verdict,
                    [answer_to = std::move(done)](
                        ErrorCode error, const std::vector<share::Ruling>&) mutable { answer_to({error}); });
}

// A leader that was replaced does not know the takes of the next one.
void StepRequests::refuse_without_lock(const JobDelivery& delivery, bool waits, Saved done) {
  const bool is_repeat =
      waits && log_.live().recent_verdicts().find(host_.name().topic, delivery.member, delivery.job) ==
                   share::VerdictKind::kGiveBack;
  host_.replica()->confirm_lead(
      [this, lead = log_.lifetime(), is_repeat, then = std::move(done)](bool leads) mutable {
        if (!leads || lead.expired()) return then({ErrorCode::kNotLeaderOrFollower});
        log_.when_committed([is_repeat, answer_to = std::move(then)](ErrorCode error) mutable {
          if (error != ErrorCode::kNone || is_repeat) return answer_to({error});
          answer_to({ErrorCode::kInvalidRecordState, kLockOfStepsEnded});
        });
      });
}

void StepRequests::reject_as_lost(const JobDelivery& delivery, Saved done) {
  share::Verdicts verdict = verdict_on(delivery, share::VerdictKind::kReject);
  verdict.records.front().reason = kReasonOfLostSteps;
  rulings_.rule_now(
      host_.name().topic, verdict,
      [answer_to = std::move(done)](ErrorCode error, const std::vector<share::Ruling>&) mutable {
        if (error != ErrorCode::kNone) return answer_to({error});
        answer_to({ErrorCode::kResourceNotFound, kReasonOfLostSteps});
      });
}

// ---- signals --------------------------------------------------------------------------------------------

void StepRequests::signal(Offset job, std::string name, Slice value, std::int64_t deadline_us,
                          Signalled done) {
  JobStep sent{.kind = StepKind::kSignal, .name = std::move(name), .value = std::move(value)};
  const StepKey key = sent.key();
  keeper_.decide(job, {key}, deadline_us,
                 [this, job, step = std::move(sent), answer_to = std::move(done)](
                     ErrorCode error, const ReadSteps& read) mutable {
                   if (error != ErrorCode::kNone) return answer_to({error});
                   signal_now(job, std::move(step), read, std::move(answer_to));
                 });
}

// A wait whose time is over stays open until a worker reads it. So a signal that is committed before that still counts.
void StepRequests::signal_now(Offset job, JobStep signal, const ReadSteps& read, Signalled done) {
  const partition::StepPlace* place = host_.partition().steps().find(job, signal.key());
  const JobStep* before = read.steps.empty() ? nullptr : &read.steps.front();
  if (before != nullptr && before->state == StepState::kDone && before->value == signal.value)
    return done({.offset = job.value, .is_repeat = true});
  if (place != nullptr && place->state != StepState::kOpen)
    return done(
        {ErrorCode::kDuplicateResource,
         place->state == StepState::kTimedOut
             ? fmt::format("the job's wait for '{}' has timed out", printable(signal.name))
             : fmt::format("the job has got the signal '{}' with another value", printable(signal.name)),
         job.value});
  const share::Window* window = log_.window(host_.name().topic);
  const share::State state = window == nullptr ? share::State::kAvailable : window->part_from(job).state;
  if (state == share::State::kFinished || state == share::State::kArchiving || revocations_.is_revoked(job) ||
      job < host_.log_start())
    return log_.when_committed([job, answer_to = std::move(done)](ErrorCode error) mutable {
      if (error != ErrorCode::kNone) return answer_to({error});
      answer_to({ErrorCode::kInvalidRecordState, "the job has ended", job.value});
    });

  signal.at_ms = std::max<std::int64_t>(shard_.clock().wall_ms(), 0);
  if (before != nullptr) signal.ends_ms = before->ends_ms;
  partition::SaveSteps save{.job = job, .steps = {std::move(signal)}};
  if (auto refusal = keeper_.refusal_of(job, save.steps))
    return done({refusal->error, std::move(refusal->message), job.value});
  const bool is_awaited = place != nullptr && place->is_awaited;
  keeper_.propose(std::move(save), [job, answer_to = std::move(done)](ErrorCode error) mutable {
    answer_to({.error_code = error, .offset = job.value});
  });
  if (is_awaited) waker_.wake_at_once(job);
}

}  // namespace kontiki::broker
