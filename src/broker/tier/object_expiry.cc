#include "broker/tier/object_expiry.h"

#include <utility>

namespace kontiki::broker {

void ObjectExpiry::let_rest(Offset high_watermark, std::int64_t steady_ms, std::int64_t rest_ms) {
  if (resting_since_ms_ && steady_ms - *resting_since_ms_ < rest_ms) return;
  rested_ = std::exchange(resting_, high_watermark);
  resting_since_ms_ = steady_ms;
}

// An object without a timestamp expires with the next one that has one.
Offset ObjectExpiry::expired_below(const partition::Tier& tier, const storage::Retention& retention,
                                   std::int64_t wall_ms) const {
  Offset below(0);
  std::uint64_t later_bytes = tier.bytes();
  for (std::size_t number = 0; number < tier.rows().size(); ++number) {
    const partition::ObjectRow& row = tier.rows()[number];
    const Offset end = tier.end_of(number);
    if (end > retention.keep_from) break;
    later_bytes -= row.bytes;
    const bool is_surplus = retention.bytes >= 0 && std::cmp_greater_equal(later_bytes, retention.bytes);
    if (is_surplus || (end <= rested_ && retention.has_expired(row.name.newest_ms, end, wall_ms)))
      below = end;
    else if (row.name.newest_ms >= 0 || retention.time_ms < 0)
      break;
  }
  return below;
}

}  // namespace kontiki::broker
