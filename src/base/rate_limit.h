// RateLimit: lets an event happen once in each interval, after a burst. It bounds lines of the log that clients can cause.
// A value.
#pragma once

#include <algorithm>
#include <cstdint>
#include <limits>

namespace kontiki {

class RateLimit {
 public:
  // Requires burst >= 1.
  constexpr explicit RateLimit(std::int64_t interval_us = 10'000'000, std::int64_t burst = 1)
      : interval_us_(interval_us), burst_(burst) {}

  // Counts the event if it may happen. `now_us` is monotonic.
  bool allows(std::int64_t now_us) {
    const std::int64_t free_us = std::max(free_us_, now_us);
    if (free_us - now_us > (burst_ - 1) * interval_us_) return false;
    free_us_ = free_us + interval_us_;
    return true;
  }

 private:
  std::int64_t interval_us_;
  std::int64_t burst_;
  std::int64_t free_us_ = std::numeric_limits<std::int64_t>::min();  // from then on a whole burst may happen
};

}  // namespace kontiki
