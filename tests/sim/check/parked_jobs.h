// What a partition's log must say of parked jobs. Each has exactly one live row, which has its tries and the end of its
// back-off. It comes back only by that row, or is finished. The summary of a page counts its live rows. No back-off ends
// before its time, parked or not.
#pragma once

#include "sim/check/offset_ledger.h"
#include "sim/check/replay.h"
#include "sim/check/whole_logs.h"

#include <string>

namespace kontiki::sim {

// The whole log of a partition. Empty, or what is wrong.
std::string judge_parked_jobs(const PartitionKey& key, const FoundLog& log, const Losses& losses);

}  // namespace kontiki::sim
