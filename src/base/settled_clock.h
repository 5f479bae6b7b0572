// SettledClock: the wall clock for what is deleted when it is old. It may be wrong
// for a moment, or for the first seconds after a start: that must delete nothing. So it counts only as far as
// it was ahead in the window before, too. In between, time goes by with the steady clock.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

namespace kontiki {

// By how much the wall clock is ahead of the steady one.
struct WallAhead {
  std::int64_t dating_ms = 0;    // for the dates of what is deleted by them later
  std::int64_t expiring_ms = 0;  // for what is deleted by its date now
};

class SettledClock {
 public:
  // A jump ahead counts once it has lasted for one to two windows. `known_ms`: what an earlier run has settled
  // for, or 0. Time goes on from there until the first window is over.
  SettledClock(std::int64_t window_ms, std::int64_t known_ms, std::int64_t wall_ms, std::int64_t steady_ms)
      : window_ms_(window_ms),
        window_ends_ms_(steady_ms + window_ms),
        known_ms_(known_ms - steady_ms),
        least_before_ms_(known_ms - steady_ms),
        least_ms_(wall_ms - steady_ms) {}

  // `steady_ms` never falls.
  WallAhead look(std::int64_t wall_ms, std::int64_t steady_ms) {
    const std::int64_t ahead_ms = wall_ms - steady_ms;
    if (steady_ms >= window_ends_ms_) {
      known_ms_.reset();
      least_before_ms_ = std::exchange(least_ms_, ahead_ms);
      window_ends_ms_ = steady_ms + window_ms_;
    }
    least_ms_ = std::min(least_ms_, ahead_ms);
    return {.dating_ms = std::max(ahead_ms, known_ms_.value_or(ahead_ms)),
            .expiring_ms = std::min(least_before_ms_, least_ms_)};
  }

 private:
  std::int64_t window_ms_;
  std::int64_t window_ends_ms_;
  // By how much the wall clock is ahead of the steady one:
  std::optional<std::int64_t> known_ms_;  // by what an earlier run knew; in the first window
  std::int64_t least_before_ms_;          // at least, in the window before
  std::int64_t least_ms_;                 // at least, in this window
};

}  // namespace kontiki
