// report_usage: the metrics by topic and by consumer group. They cost reads and calls to other brokers, so only a request
// for /metrics collects them. Used on shard 0.
#pragma once

#include "broker/shard/metrics.h"

#include <functional>

namespace kontiki::broker {

class ShardContext;

// `done` runs on shard 0, after four seconds at most.
void report_usage(ShardContext& home, std::move_only_function<void(Usage)> done);

}  // namespace kontiki::broker
