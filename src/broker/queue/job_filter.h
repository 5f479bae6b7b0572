// Lists or counts the jobs of one partition that pass the filter of a ListJobs, parked ones too. Everything runs on the
// partition's shard, in steps. See docs/design/jobs.md.
#pragma once

#include "kafka/messages/list_jobs.h"
#include "model/ids.h"

#include <cstdint>
#include <functional>

namespace kontiki::broker {

class ShardContext;

// The request is sound, and has a filter. The deadline is monotonic. `done` runs once.
using JobsFiltered = std::move_only_function<void(kafka::ListJobsResponse)>;
void filter_jobs(ShardContext& shard, LogId partition, kafka::ListJobsRequest request,
                 std::int64_t deadline_us, JobsFiltered done);

}  // namespace kontiki::broker
