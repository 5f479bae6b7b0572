// DueClock: the time by which delayed records are due and records expire. It is the settled clock of retention,
// which takes minutes to follow a jump ahead, and as long after a start. Delays must work sooner after a start: so
// the wall clock counts as settled when the broker has run for ten seconds. Owned by a ReplicaShard.
#pragma once

#include <cstdint>
#include <optional>

namespace kontiki::broker {

class ShardContext;

class DueClock {
 public:
  explicit DueClock(ShardContext& shard) : shard_(shard) {}

  void begin();
  std::int64_t now_ms();  // since 1970; never ahead of the wall clock
  // The time from which a delay counts. None while the wall clock is not settled: one of the two is wrong.
  std::optional<std::int64_t> arrival_ms();

 private:
  std::int64_t wall_ahead_ms() const;  // of the steady clock

  ShardContext& shard_;
  std::optional<std::int64_t> least_ahead_ms_;  // since the first ten seconds
};

}  // namespace kontiki::broker
