// Checks the topic of a queue's results against the queue's log. Each acceptance has exactly one record, with the job's id,
// the worker's result and the time of the acceptance. No other record is there.
#pragma once

#include "sim/check/replay.h"

#include <cstdint>
#include <map>
#include <span>
#include <string>

namespace kontiki::sim {

// The job at the offset n has the id "j<n>". `told` has the results of the acceptances that have counted, by offset.
// Empty, or what is wrong.
std::string judge_job_results(const FoundLog& queue, std::span<const Slice> results,
                              const std::map<std::int64_t, std::string>& told);

}  // namespace kontiki::sim
