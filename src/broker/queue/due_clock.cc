#include "broker/queue/due_clock.h"

#include "broker/shard/shard_context.h"

namespace kontiki::broker {

std::int64_t DueClock::now_ms(std::int64_t) {
  return shard_.clock().due_ms();
}

std::optional<std::int64_t> DueClock::arrival_ms(std::int64_t) {
  constexpr std::int64_t kToleranceMs = 1'000;
  const std::int64_t wall_ms = shard_.dating_ms() + 1;  // both clocks are rounded down
  return wall_ms - now_ms() <= kToleranceMs ? std::optional(wall_ms) : std::nullopt;
}

}  // namespace kontiki::broker
