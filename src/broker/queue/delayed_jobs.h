// The delayed jobs of a queue that wait in their places, in memory or in pages, as the queue's own group has them. Other
// topics have none. Both functions run on the partition's shard; `done` runs once, and its host is null exactly if there is
// an error. Deadlines are monotonic.
#pragma once

#include "kafka/error.h"
#include "kafka/messages/cancel_delayed.h"
#include "model/ids.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <set>
#include <utility>
#include <vector>

namespace kontiki::broker {

class PartitionHost;
class ShardContext;

struct DelayedJobs {
  using Place = std::pair<std::int64_t, Offset>;  // the due time since 1970, and the offset
  std::set<Place> first = {};
  std::int64_t count = 0;  // of all
};
// The first `count` behind that place. It confirms the lead.
void list_delayed_jobs(
    ShardContext& shard, LogId partition, DelayedJobs::Place after, std::size_t count,
    std::int64_t deadline_us,
    std::move_only_function<void(PartitionHost*, kafka::ErrorCode, const DelayedJobs&)> done);

// Up to `count` with the request's id and offset, rising. It reads the pages, and only the records whose rows match.
using FoundJobs = std::move_only_function<void(PartitionHost*, kafka::ErrorCode, std::vector<Offset>)>;
void find_delayed_jobs(ShardContext& shard, PartitionHost& host, const kafka::CancelDelayedRequest& request,
                       std::size_t count, std::int64_t deadline_us, FoundJobs done);

}  // namespace kontiki::broker
