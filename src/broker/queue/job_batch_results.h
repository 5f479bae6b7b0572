// Finds the results of many jobs in one partition of a topic of results, for ListResults. Everything runs on the
// partition's shard, in steps. See docs/design/jobs.md.
#pragma once

#include "kafka/messages/job_batches.h"
#include "model/ids.h"

#include <cstdint>
#include <functional>

namespace kontiki::broker {

class ShardContext;

// `done` runs once. The deadline is monotonic.
void list_results(ShardContext& shard, LogId partition, kafka::ListResultsRequest request,
                  std::int64_t deadline_us, std::move_only_function<void(kafka::ListResultsResponse)> done);

}  // namespace kontiki::broker
