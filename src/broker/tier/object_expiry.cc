#include "broker/tier/object_expiry.h"

#include "broker/log/object_dates.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::size_t kObjectsDatedAtOnce = 4;

}  // namespace

void ObjectExpiry::let_rest(Offset high_watermark, std::int64_t steady_ms, std::int64_t rest_ms) {
  if (resting_since_ms_ && steady_ms - *resting_since_ms_ < rest_ms) return;
  rested_ = std::exchange(resting_, high_watermark);
  resting_since_ms_ = steady_ms;
}

void ObjectExpiry::read_oldest(Downloads& downloads, LogId log_id, const partition::Tier& tier,
                               storage::Retention retention, std::int64_t wall_ms) {
  read_.clear();
  if (retention.time_ms < 0 && retention.finished_ms < 0) return;
  retention.keep_from = tier.end();
  std::size_t left = kObjectsDatedAtOnce;
  for (std::size_t number = 0; number < tier.rows().size() && left > 0; ++number) {
    const partition::ObjectRow& row = tier.rows()[number];
    if (!may_have_batches(row.bytes)) continue;
    --left;
    const Offset end = tier.end_of(number);
    std::int64_t newest_ms = row.name.newest_ms;
    if (may_hide_times(row) && (newest_ms < 0 || retention.has_expired(newest_ms, end, wall_ms)))
      if (const auto read_ms = BucketReader(downloads, log_id, tier, end).newest_of(number))
        read_[row.name.first] = newest_ms = std::max(newest_ms, *read_ms);
    if (!retention.has_expired(newest_ms, end, wall_ms)) return;
  }
}

// None if the time is not known yet. An object whose records have no timestamps expires with the next one that has a time.
std::optional<std::int64_t> ObjectExpiry::newest_of(const partition::Tier& tier, std::size_t number) const {
  const auto& rows = tier.rows();
  const partition::ObjectRow& row = rows[number];
  const auto read = read_.find(row.name.first);
  if (!left_out_ || (read == read_.end() && may_hide_times(row))) return std::nullopt;
  std::int64_t newest_ms = read == read_.end() ? row.name.newest_ms : read->second;
  for (std::size_t next = number + 1; newest_ms < 0 && next < rows.size(); ++next)
    newest_ms = rows[next].name.newest_ms;
  for (auto at = left_out_->upper_bound(row.name.first); at != left_out_->end() && at->first <= row.name.end;
       ++at)
    newest_ms = std::max(newest_ms, at->second);
  return newest_ms;
}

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
    if (!is_surplus) {
      const std::int64_t newest_ms = end <= rested_ ? newest_of(tier, number).value_or(-1) : -1;
      // An object without records or a time holds back no later one.
      if (newest_ms < 0 && left_out_ && !may_have_batches(row.bytes)) continue;
      if (!retention.has_expired(newest_ms, end, wall_ms)) break;
    }
    below = end;
  }
  return below;
}

}  // namespace kontiki::broker
