// DueClock: the time by which delayed records are due and records expire. It is the settled clock of retention,
// which takes minutes to follow a jump ahead. After a start that clock goes on from the time that the data folder
// remembers, so it is behind for five minutes. Ten seconds after a start, the wall clock therefore counts if it is
// plausible: at most five minutes ahead of the settled clock.
//
// A new folder remembers no time. Then a witness takes its place: a timestamp that a producer has written.
// See docs/design/moving-records.md. Owned by the ShardBroker.
#pragma once

#include <cstdint>
#include <optional>

namespace kontiki::broker {

class ShardContext;

class DueClock {
 public:
  explicit DueClock(ShardContext& shard) : shard_(shard) {}

  void begin();
  // Times are ms since 1970. `witness_ms` is -1 if there is none.
  std::int64_t now_ms(std::int64_t witness_ms);  // never ahead of the wall clock
  // The time from which a delay counts. None while the wall clock is not settled: one of the two is wrong.
  std::optional<std::int64_t> arrival_ms(std::int64_t witness_ms);
  // Whether a later witness than this one would change now_ms().
  bool needs_witness(std::int64_t witness_ms);

 private:
  std::int64_t wall_ahead_ms() const;  // of the steady clock
  std::int64_t settled_ms();
  bool is_plausible(std::int64_t witness_ms);

  ShardContext& shard_;
  std::optional<std::int64_t> least_ahead_ms_;  // since the first ten seconds
};

}  // namespace kontiki::broker
