// What takes and listings tell of the steps of jobs. Pure.
#pragma once

#include "broker/queue/sharing/share_request.h"
#include "partition/partition.h"
#include "share/standing.h"

#include <cstdint>

namespace kontiki::broker {

// Tells a take of the queue's own group which of its jobs have steps, and whether any may be a child. Call it after the commit.
void mark_taken_jobs(const partition::Partition& state, ShareAnswer& answer);

// A wait without an end has a back-off of decades.
bool is_endless_wait(std::int64_t due_ms, std::int64_t wall_ms);
// Gives a job that is backing off the reason of its wait, if it waits in a step.
void tell_wait_in_step(const partition::StepTable& table, Offset job, std::int64_t wall_ms,
                       share::Standing& standing);

}  // namespace kontiki::broker
