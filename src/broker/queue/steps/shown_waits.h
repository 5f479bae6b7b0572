// These pure functions add the steps and the waits of jobs to the answers of takes and listings.
#pragma once

#include "broker/queue/sharing/share_request.h"
#include "partition/partition.h"
#include "share/standing.h"

#include <cstdint>

namespace kontiki::broker {

// This function notes which jobs of a take have steps, and whether any may be a child.
// Call it after the commit, and only for the queue's own group.
void mark_taken_jobs(const partition::Partition& state, ShareAnswer& answer);

// A wait without an end has a back-off of decades.
bool is_endless_wait(std::int64_t due_ms, std::int64_t wall_ms);
// A job that waits in a step is backing off. This function replaces that reason by the kind of its wait.
void tell_wait_in_step(const partition::StepTable& table, Offset job, std::int64_t wall_ms,
                       share::Standing& standing);

}  // namespace kontiki::broker
