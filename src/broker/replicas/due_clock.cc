#include "broker/replicas/due_clock.h"

#include "broker/shard/shard_context.h"

#include <algorithm>

namespace kontiki::broker {

void DueClock::begin() {
  constexpr std::int64_t kSettlesUs = 10'000'000;
  shard_.deadlines().after(kSettlesUs, [this] { least_ahead_ms_ = wall_ahead_ms(); });
}

std::int64_t DueClock::wall_ahead_ms() const {
  const std::int64_t steady_ms = shard_.clock().monotonic_us() / 1000;
  return shard_.clock().wall_ms() - steady_ms;
}

std::int64_t DueClock::now_ms() {
  std::int64_t ahead_ms = shard_.wall_ahead().expiring_ms;
  if (least_ahead_ms_) {
    least_ahead_ms_ = std::min(*least_ahead_ms_, wall_ahead_ms());
    ahead_ms = std::max(ahead_ms, *least_ahead_ms_);
  }
  return std::min(shard_.clock().monotonic_us() / 1000 + ahead_ms, shard_.clock().wall_ms());
}

std::optional<std::int64_t> DueClock::arrival_ms() {
  constexpr std::int64_t kToleranceMs = 1'000;
  const std::int64_t wall_ms = shard_.dating_ms() + 1;  // both clocks are rounded down
  return wall_ms - now_ms() <= kToleranceMs ? std::optional(wall_ms) : std::nullopt;
}

}  // namespace kontiki::broker
