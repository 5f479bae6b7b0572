// Finds the partitions of a topic that belong to one shard. Every shard does so, so the search jumps over the others.
#pragma once

#include "metadata/cluster.h"
#include "model/ids.h"

#include <cstddef>
#include <vector>

namespace kontiki::broker {

// The first such partition from `from` on, or the topic's number of partitions.
std::size_t next_on_shard(const metadata::Topic& topic, std::size_t from, std::size_t shard,
                          std::size_t shard_count);
std::vector<LogId> logs_on_shard(const metadata::Topic& topic, std::size_t shard, std::size_t shard_count);

}  // namespace kontiki::broker
