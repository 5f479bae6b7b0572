// Questions about a batch that need a walk over its runs. Pure. See docs/design/jobs.md.
#pragma once

#include "partition/job_batches/job_batches.h"
#include "partition/job_batches/pending_joins.h"

#include <cstddef>
#include <cstdint>
#include <map>

namespace kontiki::partition {

// The accepted members, by the offsets of their first adds from `from` on. A job that has returned stands for its first
// add. If several jobs of one first add were accepted, the newest counts.
std::map<Offset, Offset> accepted_by_first_add(const JobRuns& members, JobBatchNumber batch, Offset from,
                                               std::size_t count_max);
// The number of accepted members that accepted_by_first_add() leaves out.
std::int64_t accepted_repeats(const JobRuns& members, JobBatchNumber batch);

// A member may be cancelled or expire while it still follows an earlier step. Returns true if such a step, or one before
// it, has an unfinished member. It adds the number of runs that it has visited to `work`.
bool has_unfinished_earlier_step(const JobBatches& batches, const PendingJoins& pending, JobBatchNumber batch,
                                 std::int64_t& work);

}  // namespace kontiki::partition
