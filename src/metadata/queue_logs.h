// A log's shard is its id modulo the number of shards. If each queue gave its last id to its dead letters, these idle logs could
// have shards of their own. Pure.
#pragma once

#include "model/ids.h"

#include <cstdint>
#include <numeric>

namespace kontiki::metadata {

// A new queue takes `partitions` + 1 ids from `first` on. The place of the dead letters among them moves by one whenever the
// pattern of equal queues over the shards would repeat.
inline LogId dead_letter_log(LogId first, std::uint64_t partitions, std::uint64_t shards) {
  const std::uint64_t ids = partitions + 1;
  return LogId(first.value + partitions - first.value / std::lcm(ids, shards) % std::gcd(ids, shards));
}

// With a topic of results it takes one more id. It then skips an id whenever the pattern would repeat.
inline LogId first_log_with_results(LogId next, std::uint64_t partitions, std::uint64_t shards) {
  const std::uint64_t ids = partitions + 2;
  return std::gcd(ids, shards) > 1 && next.value % std::lcm(ids, shards) < ids ? next + 1 : next;
}

}  // namespace kontiki::metadata
