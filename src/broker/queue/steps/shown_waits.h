// What takes and listings tell of the steps of jobs. Pure.
#pragma once

#include "partition/partition.h"
#include "share/standing.h"

#include <cstdint>
#include <span>
#include <vector>

namespace kontiki::broker {

// The offsets rise.
std::vector<std::int64_t> jobs_with_steps(const partition::Partition& state,
                                          std::span<const share::Part> jobs);

// A wait without an end has a back-off of decades.
bool is_endless_wait(std::int64_t due_ms, std::int64_t wall_ms);
// Gives a job that is backing off the reason of its wait, if it waits in a step.
void tell_wait_in_step(const partition::StepTable& table, Offset job, std::int64_t wall_ms,
                       share::Standing& standing);

}  // namespace kontiki::broker
