#include "share/backoff.h"

#include <algorithm>
#include <cmath>

namespace kontiki::share {

std::int32_t backoff_ms_after(std::int16_t deliveries, const Settings& settings) {
  const int steps = settings.backoff_doubles ? std::clamp(deliveries - 1, 0, 30) : 0;
  std::int64_t wait_ms = std::int64_t{settings.backoff_ms} << steps;
  const std::int32_t steps_max = settings.delivery_count_limit - 2;
  if (settings.backoff_reaches_max && settings.backoff_ms > 0 && steps_max > 0) {
    const double growth = static_cast<double>(settings.backoff_max_ms) / settings.backoff_ms;
    const double share = std::min(static_cast<double>(steps) / steps_max, 1.0);
    wait_ms = std::max<std::int64_t>(wait_ms, std::llround(settings.backoff_ms * std::pow(growth, share)));
  }
  return static_cast<std::int32_t>(std::min<std::int64_t>(wait_ms, settings.backoff_max_ms));
}

}  // namespace kontiki::share
