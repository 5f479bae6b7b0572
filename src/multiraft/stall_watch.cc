#include "multiraft/stall_watch.h"

#include <algorithm>
#include <utility>

namespace kontiki::multiraft {

// Only time in which this shard runs counts. A pause of the whole process is no stall of one of its parts.
void StallWatch::look(std::int64_t now_us, std::int64_t period_us, std::int64_t flush_us) {
  const std::int64_t step_us = std::min(now_us - std::exchange(looked_us_, now_us), 2 * period_us);
  if (disk_ != nullptr) flush_us = std::max(flush_us, disk_->stuck_us());
  flush_us_ = std::min(flush_us, flush_us_ + step_us);
  for (auto& [shard, watched] : watched_)
    if (!std::exchange(watched.has_pulse, false)) watched.silent_us += step_us;
}

StallWatch::Pulse StallWatch::of_broker() const {
  Pulse longest = own();
  for (const auto& [shard, watched] : watched_) {
    longest.flush_us = std::max(longest.flush_us, watched.pulse.flush_us);
    longest.blocked_us = std::max({longest.blocked_us, watched.pulse.blocked_us, watched.silent_us});
  }
  return longest;
}

std::int64_t StallWatch::stalled_us() const {
  const auto [flush_us, blocked_us] = of_broker();
  const std::int64_t longest_us = std::max(flush_us, blocked_us);
  return longest_us < kNoticedUs ? 0 : longest_us;
}

}  // namespace kontiki::multiraft
