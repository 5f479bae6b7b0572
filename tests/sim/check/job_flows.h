// Judges the log of a queue with batches. It reads the jobs' own headers, and none of the commands of batches. Pure.
#pragma once

#include "sim/check/replay.h"

#include <cstdint>
#include <set>
#include <string>
#include <vector>

namespace kontiki::sim {

// This is a leader's answer about a batch: the number of its accepted members, and their offsets in the order of results.
struct ListedResults {
  std::string batch;
  std::int64_t accepted = 0;
  std::vector<std::int64_t> jobs = {};
};

// No follower starts, dies or is cancelled unless its batch has ended and its `when` says so. Each is decided once.
// After a failure, none is released while an earlier step has an unfinished member.
// Each list has the members that were accepted at some time, once each, in the order of their first adds.
// A job's value names it, also after a redrive. A worker has sent an acceptance for the offsets in `accepted`.
// Returns an empty text, or the mistake.
std::string judge_job_flows(const FoundLog& log, const std::set<std::int64_t>& accepted,
                            const std::vector<ListedResults>& lists = {});

}  // namespace kontiki::sim
