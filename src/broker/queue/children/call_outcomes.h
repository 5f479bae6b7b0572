// The ways between an open call and the value of its step. Pure. See docs/design/steps.md.
#pragma once

#include "model/child_jobs.h"
#include "model/job_step.h"
#include "partition/children/child_commands.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

namespace kontiki::broker {

// It is none if there is no step with this key, or if that has no value.
std::optional<CallOutcome> outcome_in(const JobSteps& steps, StepKey key);

// Whether both have as many children, and each has the same queue in both. They may differ in their partitions.
bool has_same_queues(const auto& call, const auto& other) {
  if (call.children.size() != other.children.size()) return false;
  for (std::size_t i = 0; i < call.children.size(); ++i)
    if (call.places[call.children[i].place].queue != other.places[other.children[i].place].queue)
      return false;
  return true;
}

// The accepted children of an earlier call do not run again, and its failed ones continue with their steps.
// Requires has_same_queues().
void continue_call(partition::Call& call, const CallOutcome& earlier);

// Returns the call as it will be when these ends are applied.
partition::Call with_ends(partition::Call call, std::vector<partition::ChildEnds::End> ends);

struct MergedOutcome {
  CallOutcome outcome = {};
  // The call has the ends of these children, but the step lacks them. They are unfinished in `outcome`.
  std::vector<std::uint16_t> missing = {};
};
// `stored` is the value of the call's open step.
MergedOutcome merge_outcome(const partition::Call& call, const std::optional<CallOutcome>& stored);

struct OutcomeRoom {
  // The value may have so many bytes that count against its job.
  std::size_t counted_bytes = 0;
  std::size_t step_bytes = 0;
};
// A result that does not fit fails its child. Errors and steps that do not fit are left out.
void fit_outcome(CallOutcome& outcome, OutcomeRoom room);

}  // namespace kontiki::broker
