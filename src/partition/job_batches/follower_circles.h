// Finds followers that would wait for each other for ever. Pure. See docs/design/jobs.md.
#pragma once

#include "partition/job_batches/job_batches.h"
#include "partition/job_batches/pending_joins.h"

#include <optional>

namespace kontiki::partition {

// Returns a new job of `join` that would wait for its own batch, by way of other waiting followers. The search visits each
// batch at most once, and only those that wait for a batch of the new jobs.
std::optional<Offset> job_that_closes_circle(const JobBatches& batches, const PendingJoins& pending,
                                             const JoinJobBatches& join);

}  // namespace kontiki::partition
