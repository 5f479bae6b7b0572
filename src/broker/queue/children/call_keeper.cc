#include "broker/queue/children/call_keeper.h"

#include "broker/replicas/log_walk.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"

#include <algorithm>
#include <ranges>
#include <utility>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;

constexpr std::size_t kSavedCallsAtOnce = 512;
constexpr std::size_t kShelvedCallsAtOnce = 32;
constexpr std::int64_t kReadCallUs = 10'000'000;
// The wall clock may step without notice.
constexpr std::int64_t kLookAtTimeoutsMs = 1'000;

ReportChildrenCall::Answer closed_among(const partition::Calls& calls, std::vector<CallId> asked) {
  std::erase_if(asked, [&](const CallId& id) { return calls.find(id) != nullptr; });
  return {std::move(asked)};
}

bool has_steps_of_children(const partition::Call& call) {
  return std::ranges::any_of(call.children,
                             [](const auto& child) {
                               return child.resumes || (child.is_in_step && is_failure(child.end));
                             }) ||
         std::ranges::any_of(call.words, [](const auto& words) { return !words.second.steps.empty(); });
}

}  // namespace

CallKeeper::CallKeeper(const SharePart& base, StepKeeper& keeper, StepWaker& waker)
    : SharePart(base), keeper_(keeper), waker_(waker), timer_(shard_.deadlines(), [this] { work(); }) {
  changed();
}

// ---- what the children's leaders ask --------------------------------------------------------------------

// A leader that was replaced does not know the calls of the next one, and would have their children cancelled.
// So it answers only after a commit of its own, or after a majority has confirmed its lead.
void CallKeeper::take_report(ReportChildrenCall report, CallDone<ReportChildrenCall> done) {
  const partition::Calls& calls = host_.partition().calls();
  if (calls.word_bytes() >= 2 * kWordBytesMax) return done(unexpected(CallStatus::kBusy));
  for (partition::ChildEnds& of_call : report.ends.calls) {
    report.asked.push_back(of_call.call);
    std::erase_if(of_call.ends,
                  [&](const auto& end) { return !calls.awaits(of_call.call, report.ends.from, end.number); });
  }
  std::erase_if(report.ends.calls, [](const partition::ChildEnds& of_call) { return of_call.ends.empty(); });
  auto answer = [asked = std::move(report.asked),
                 answer_to = std::move(done)](const PartitionHost* host) mutable {
    if (host == nullptr) return answer_to(unexpected(CallStatus::kNotLeader));
    answer_to(closed_among(host->partition().calls(), std::move(asked)));
  };
  if (report.ends.calls.empty()) return with_confirmed_lead(shard_, host_.id(), std::move(answer));
  log_.defer([this, ends = std::move(report.ends), then = std::move(answer)](bool may) mutable {
    if (!may) return then(nullptr);
    log_.propose(partition::encode(ends), {}, [this, last = std::move(then)](ErrorCode error) mutable {
      last(error == ErrorCode::kNone ? &host_ : nullptr);
    });
    if (!log_.is_astray()) close_completed(std::move(ends));
  });
}

// The value of the step and the waking of the parent then share the flush of the last ends.
void CallKeeper::close_completed(partition::EndChildren proposed) {
  for (partition::ChildEnds& of_call : proposed.calls) {
    if (!host_.serves()) return;
    const partition::Calls& calls = host_.partition().calls();
    if (calls.find(of_call.call) == nullptr || calls.unfinished_in(of_call.call) != of_call.ends.size())
      continue;
    if (saving_.size() < kSavedCallsAtOnce && saving_.insert(of_call.call).second)
      begin_saving(of_call.call, std::move(of_call.ends));
  }
}

// A forged header must not fetch the steps of a child in another queue.
void CallKeeper::tell_steps(ResumeChildrenCall resume, CallDone<ResumeChildrenCall> done) {
  const partition::Call* call = host_.partition().calls().find(resume.call);
  if (call == nullptr) return done(ResumeChildrenCall::Answer{.is_closed = true});
  keeper_.decide(call->parent, {call->key()}, shard_.clock().monotonic_us() + kPeerCallTimeoutUs,
                 [this, key = call->key(), asked = std::move(resume), answer_to = std::move(done)](
                     ErrorCode error, const ReadSteps& read) mutable {
                   if (error != ErrorCode::kNone) return answer_to(unexpected(CallStatus::kBusy));
                   const CallOutcome stored = outcome_in(read.steps, key).value_or(CallOutcome());
                   ResumeChildrenCall::Answer answer;
                   for (const std::uint16_t number : asked.numbers) {
                     const bool is_told = number < stored.children.size() &&
                                          host_.partition().calls().awaits(asked.call, asked.from, number);
                     answer.steps.push_back(is_told ? stored.children[number].steps : Slice());
                   }
                   answer_to(std::move(answer));
                 });
}

// ---- the value of a call's step -------------------------------------------------------------------------

void CallKeeper::changed() {
  const partition::Calls& calls = host_.partition().calls();
  if (calls.is_empty()) return;
  if (!calls.complete().empty() || calls.word_bytes() > kWordBytesMax) timer_.within(0);
  if (!calls.timeouts().empty())
    timer_.within(std::clamp<std::int64_t>(calls.timeouts().begin()->first - shard_.clock().due_ms(), 0,
                                           kLookAtTimeoutsMs));
}

void CallKeeper::work() {
  const partition::Calls& calls = host_.partition().calls();
  if (calls.is_empty() || !host_.serves() || !tends_child_jobs(host_)) return;
  if (!log_.may_propose()) return timer_.within(ShareLog::kRetryMs);
  std::vector<CallId> due;
  // Returns false when the round is full.
  const auto add = [&](const CallId& id) {
    if (saving_.size() < kSavedCallsAtOnce && saving_.insert(id).second) due.push_back(id);
    return saving_.size() < kSavedCallsAtOnce;
  };
  for (const CallId& id : calls.complete())
    if (!add(id)) break;
  const std::int64_t due_ms = shard_.clock().due_ms();
  for (const auto& [ends_ms, id] : calls.timeouts()) {
    if (ends_ms > due_ms) timer_.within(std::min(ends_ms - due_ms, kLookAtTimeoutsMs));
    if (ends_ms > due_ms || !add(id)) break;
  }
  if (calls.word_bytes() > kWordBytesMax)
    for (const auto& [worth, id] :
         calls.with_words() | std::views::reverse | std::views::take(kShelvedCallsAtOnce))
      add(id);
  for (const CallId& id : due) begin_saving(id);
}

ShareCommitted CallKeeper::ending_of_save(const CallId& id) {
  return [this, id, lead = log_.lifetime()](ErrorCode error) {
    if (lead.expired()) return;
    saving_.erase(id);
    timer_.within(error == ErrorCode::kNone ? 0 : ShareLog::kRetryMs);
  };
}

// The failed children of all calls of a job share one bound, so their steps need the job's other calls.
void CallKeeper::begin_saving(const CallId& id, std::vector<partition::ChildEnds::End> proposed) {
  const partition::Call* call = host_.partition().calls().find(id);
  if (call == nullptr) return void(saving_.erase(id));
  std::vector<StepKey> keys{call->key()};
  if (has_steps_of_children(*call) ||
      std::ranges::any_of(proposed, [](const auto& end) { return !end.words.steps.empty(); }))
    for (const partition::StepPlace& place : host_.partition().steps().places_of(call->parent))
      if (place.kind == StepKind::kCall && place.key != keys.front()) keys.push_back(place.key);
  keeper_.decide(call->parent, std::move(keys), shard_.clock().monotonic_us() + kReadCallUs,
                 [this, id, ends = std::move(proposed), ended = ending_of_save(id)](
                     ErrorCode error, const ReadSteps& read) mutable {
                   const partition::Call* still =
                       error == ErrorCode::kNone ? host_.partition().calls().find(id) : nullptr;
                   if (still == nullptr) return ended(error);
                   ends.empty() ? save(*still, read) : save(with_ends(*still, std::move(ends)), read);
                 });
}

OutcomeRoom CallKeeper::room_for(const partition::Call& call, const JobSteps& read) const {
  const StepKey key = call.key();
  std::size_t counted = keeper_.bytes_beside(call.parent, key);
  std::size_t steps = 0;
  for (const JobStep& step : read)
    if (step.key() != key)
      steps += step.value.size() - counted_bytes_of_call(step.value.bytes());
    else
      counted += step.contents.size();
  return {kJobStepBytesMax - std::min(counted, kJobStepBytesMax),
          kChildStepBytesMax - std::min(steps, kChildStepBytesMax)};
}

void CallKeeper::save(const partition::Call& call, const ReadSteps& read) {
  const StepKey key = call.key();
  auto [outcome, missing] = merge_outcome(call, outcome_in(read.steps, key));
  // Their results are lost with the step's entry. They must not run again in silence.
  if (read.lost > 0)
    for (const std::uint16_t number : std::exchange(missing, {}))
      outcome.children[number].end = ChildEnd::kLost;
  const bool has_timed_out = call.ends_ms != 0 && call.ends_ms <= shard_.clock().due_ms();
  if (has_timed_out)
    for (CallOutcome::Child& child : outcome.children)
      if (child.end == ChildEnd::kUnfinished) child.end = ChildEnd::kTimedOut;
  const bool is_done = outcome.count(ChildEnd::kUnfinished) == 0;
  fit_outcome(outcome, room_for(call, read.steps));

  const Offset job = call.parent;
  const partition::StepPlace* place = host_.partition().steps().find(job, key);
  const bool is_awaited = place != nullptr && place->is_awaited;
  const auto before = std::ranges::find(read.steps, key, &JobStep::key);
  const bool keeps_time = !is_done && before != read.steps.end();
  JobStep step{.kind = StepKind::kCall,
               .state = is_done ? StepState::kDone : StepState::kOpen,
               .name = call.name,
               .value = encode_call_outcome(outcome),
               .at_ms = keeps_time ? before->at_ms : std::max<std::int64_t>(shard_.clock().wall_ms(), 0),
               .ends_ms = call.ends_ms};
  if (before != read.steps.end()) {
    step.digest = before->digest;
    step.contents = before->contents;
  }
  if (is_done) {
    keeper_.propose({.job = job, .steps = {std::move(step)}}, ending_of_save(call.id));
    if (is_awaited) waker_.wake_at_once(job);
    return;
  }
  // The parent's replay adds the children again that the step lacks.
  keeper_.propose({.job = job, .steps = {std::move(step)}, .wakes = is_awaited && !missing.empty()}, nullptr);
  if (log_.is_astray()) return ending_of_save(call.id)(ErrorCode::kNotLeaderOrFollower);
  const partition::ShelveChildren shelve{
      call.id, std::views::keys(call.words) | std::ranges::to<std::vector>(), std::move(missing)};
  log_.propose(partition::encode(shelve), {}, ending_of_save(call.id));
}

}  // namespace kontiki::broker
