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

}  // namespace kontiki::metadata
