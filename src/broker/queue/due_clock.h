// DueClock: the time by which delayed records are due and records expire, as the ClusterClock gives it.
// Owned by the ShardBroker.
#pragma once

#include <cstdint>
#include <optional>

namespace kontiki::broker {

class ShardContext;

class DueClock {
 public:
  explicit DueClock(ShardContext& shard) : shard_(shard) {}

  std::int64_t now_ms(std::int64_t = -1);  // never ahead of the wall clock
  // The time from which a delay counts. None while the wall clock has made a large step: either time may be wrong.
  std::optional<std::int64_t> arrival_ms(std::int64_t = -1);
  static bool needs_witness(std::int64_t) { return false; }

 private:
  ShardContext& shard_;
};

}  // namespace kontiki::broker
