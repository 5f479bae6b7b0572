#include "multiraft/flush_pacer.h"

#include <algorithm>
#include <utility>

namespace kontiki::multiraft {

std::int64_t FlushPacer::pause_us() {
  const auto before = std::exchange(waited_us_, std::nullopt);
  if (std::exchange(entries_, 0) < entries_min_) return 0;
  const std::int64_t total_us = waited_us_.emplace(clock_.core_wait_us());
  return before ? std::clamp<std::int64_t>(2 * (total_us - *before), 0, kPauseUsMax) : 0;
}

}  // namespace kontiki::multiraft
