#include "broker/queue/steps/shown_waits.h"

#include <algorithm>

namespace kontiki::broker {

void mark_taken_jobs(const partition::Partition& state, ShareAnswer& answer) {
  answer.has_children = !answer.acquired.empty() && !state.children().open().empty();
  const partition::StepTable& table = state.steps();
  std::vector<std::int64_t>& found = answer.with_steps;
  for (const share::Part& part : answer.acquired) {
    for (auto job = table.next_job(part.first); job && *job <= part.last; job = table.next_job(*job + 1))
      found.push_back(job->value);
    // A resumed child gets its steps a moment after its add.
    for (Offset job = part.first; state.children().has_awaited_steps() && job <= part.last; ++job)
      if (state.children().awaits_steps(job) && table.places_of(job).empty()) found.push_back(job.value);
  }
  std::ranges::sort(found);
}

bool is_endless_wait(std::int64_t due_ms, std::int64_t wall_ms) {
  return due_ms - wall_ms > 2 * kStepWaitMsMax;
}

void tell_wait_in_step(const partition::StepTable& table, Offset job, std::int64_t wall_ms,
                       share::Standing& standing) {
  using share::Why;
  const auto kind = standing.why == Why::kBackOff ? table.awaited_by(job) : std::nullopt;
  if (!kind) return;
  standing.why = kind == StepKind::kSleep    ? Why::kSleep
                 : kind == StepKind::kSignal ? Why::kSignal
                                             : Why::kChildren;
  if (is_endless_wait(standing.due_ms, wall_ms)) standing.due_ms = -1;
}

}  // namespace kontiki::broker
