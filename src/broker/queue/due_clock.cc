#include "broker/queue/due_clock.h"

#include "broker/shard/shard_context.h"

#include <algorithm>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kPlausibleMs = 300'000;
// Until the wall clock has settled once, the settled clock counts from 1970. It is far below a year then.
constexpr std::int64_t kNoTimeKnownMs = 365 * std::int64_t{86'400'000};

}  // namespace

void DueClock::begin() {
  constexpr std::int64_t kSettlesUs = 10'000'000;
  shard_.deadlines().after(kSettlesUs, [this] { least_ahead_ms_ = wall_ahead_ms(); });
}

std::int64_t DueClock::wall_ahead_ms() const {
  const std::int64_t steady_ms = shard_.clock().monotonic_us() / 1000;
  return shard_.clock().wall_ms() - steady_ms;
}

std::int64_t DueClock::settled_ms() {
  return shard_.clock().monotonic_us() / 1000 + shard_.wall_ahead().expiring_ms;
}

bool DueClock::is_plausible(std::int64_t witness_ms) {
  if (!least_ahead_ms_) return false;
  least_ahead_ms_ = std::min(*least_ahead_ms_, wall_ahead_ms());
  const std::int64_t known_ms = settled_ms() < kNoTimeKnownMs ? witness_ms : settled_ms();
  return shard_.clock().monotonic_us() / 1000 + *least_ahead_ms_ - kPlausibleMs <= known_ms;
}

bool DueClock::needs_witness(std::int64_t witness_ms) {
  return least_ahead_ms_ && settled_ms() < kNoTimeKnownMs && !is_plausible(witness_ms);
}

std::int64_t DueClock::now_ms(std::int64_t witness_ms) {
  std::int64_t ms = settled_ms();
  if (is_plausible(witness_ms)) ms = std::max(ms, shard_.clock().monotonic_us() / 1000 + *least_ahead_ms_);
  return std::min(ms, shard_.clock().wall_ms());
}

std::optional<std::int64_t> DueClock::arrival_ms(std::int64_t witness_ms) {
  constexpr std::int64_t kToleranceMs = 1'000;
  const std::int64_t wall_ms = shard_.dating_ms() + 1;  // both clocks are rounded down
  return wall_ms - now_ms(witness_ms) <= kToleranceMs ? std::optional(wall_ms) : std::nullopt;
}

}  // namespace kontiki::broker
