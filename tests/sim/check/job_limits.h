// Job limits: the log of a queue keeps its rates and its concurrency, also those of each key, and keys take turns if it
// is fair. With priorities, no job goes while one of a higher level is ready. Pure.
#pragma once

#include "model/job_limits.h"
#include "sim/check/offset_ledger.h"
#include "sim/check/replay.h"

#include <cstdint>
#include <limits>
#include <optional>
#include <span>
#include <string>

namespace kontiki::sim {

// Times are those of the world, which no broker's clock shows.
struct LimitedRun {
  static constexpr std::int64_t kNever = std::numeric_limits<std::int64_t>::max();

  JobLimits limits = {};
  bool is_ordered = false;
  bool are_clocks_right = false;        // otherwise a rate below 1/s is not judged
  std::int64_t rates_end_us = kNever;   // the queue may have higher ones from then on
  std::int64_t turns_from_us = kNever;  // before, a sick disk may keep the leader from reading a key's jobs
  std::int64_t altered_us = kNever;     // it may be ordered from then on
  std::optional<Index> ordered_from = {};  // the leaders of this entry and all later ones knew that
};

// The log is whole, and has one group. `applied_us` has the time at which each entry was first applied.
std::string judge_job_limits(const PartitionKey& key, const FoundLog& log,
                             std::span<const std::int64_t> applied_us, const LimitedRun& run);

}  // namespace kontiki::sim
