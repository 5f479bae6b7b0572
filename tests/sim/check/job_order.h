// Order by key and delays, judged on the whole log of an ordered queue. A job is acquired only when it is due and every
// earlier job of its key is finished. A job that is set aside is never acquired, and comes back exactly once as a copy.
#pragma once

#include "model/record_batch.h"
#include "sim/check/whole_logs.h"

#include <cstdint>
#include <string>

namespace kontiki::sim {

// A producer dates a job back by so much to have it set aside, since no run lasts as long as such a delay.
inline constexpr std::int64_t kSetAsideAgeMs = 1'200'000;
// Whether the log has the command that ends setting aside. Only then may a long delay wait at its own offset.
bool keeps_jobs_in_place(const FoundLog& log);
bool is_set_aside(const RecordBatchView& batch, const RecordBatchView::Record& record);

// No job waits any more. Empty, or what is wrong. Before the entry `ordered_from` the queue may have had no order.
std::string judge_job_order(const PartitionKey& key, const FoundLog& log, const Losses& losses,
                            Index ordered_from = Index(0));

}  // namespace kontiki::sim
