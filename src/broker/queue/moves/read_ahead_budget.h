// ReadAheadBudget: the memory that all ReadAheads of a shard share. Without room, a mover reads its records from
// the log. Owned by the ShardBroker; outlives its partitions.
#pragma once

#include <algorithm>
#include <cstddef>

namespace kontiki::broker {

struct ReadAheadBudget {
  static constexpr std::size_t kBytesMax = 32u << 20;

  std::size_t bytes = 0;  // Invariant: <= kBytesMax
  std::size_t users = 0;

  std::size_t share_of_new_user() const { return std::min(kBytesMax - bytes, kBytesMax / (users + 1)); }
};

}  // namespace kontiki::broker
