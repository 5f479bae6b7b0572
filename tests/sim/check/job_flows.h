// Judges the log of a queue with batches. It reads the jobs' own headers, and none of the commands of batches. Pure.
#pragma once

#include "sim/check/replay.h"

#include <cstdint>
#include <set>
#include <string>

namespace kontiki::sim {

// No follower starts, dies or is cancelled unless its batch has ended and its `when` says so. Each is decided once.
// A job's value names it, also after a redrive. A worker has sent an acceptance for the offsets in `accepted`.
// Returns an empty text, or the mistake.
std::string judge_job_flows(const FoundLog& log, const std::set<std::int64_t>& accepted);

}  // namespace kontiki::sim
