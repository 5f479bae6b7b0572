// QueueTally: what the leaders on one shard have counted for one queue. Queues owns it, and their TryMeters share it.
#pragma once

#include "broker/queue/figures/job_figures.h"
#include "broker/queue/job_stats.h"
#include "broker/shard/metrics.h"

#include <cstddef>

namespace kontiki::broker {

struct QueueTally {
  static constexpr std::size_t kNamesMax = 2 * JobFigures::kNamesMax;  // further ones count only in the sum

  // These two count since the broker's start, for /metrics.
  JobTotals totals = {};
  RunTimes run_times = {};
  // The gateway's History takes these each minute. Their names are JSON strings, as they stand in the jobs.
  JobFigures fresh = {};
};

}  // namespace kontiki::broker
