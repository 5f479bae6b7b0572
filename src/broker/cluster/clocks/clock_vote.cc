#include "broker/cluster/clocks/clock_vote.h"

#include "broker/shard/cluster_clock.h"

#include <algorithm>
#include <cstdlib>
#include <iterator>

namespace kontiki::broker {
namespace {

std::size_t clocks_near(const std::vector<std::int64_t>& offsets, std::int64_t offset_ms,
                        std::int64_t distance_ms) {
  return static_cast<std::size_t>(std::ranges::count_if(
      offsets, [&](std::int64_t other_ms) { return std::abs(other_ms - offset_ms) <= distance_ms; }));
}

}  // namespace

std::optional<std::int64_t> agreed_offset_ms(const ClockSample& own, const std::vector<ClockSample>& others,
                                             std::size_t voters, std::optional<std::int64_t> least_ms) {
  std::vector<std::int64_t> offsets{own.machine_ms};
  for (const ClockSample& other : others) offsets.push_back(other.machine_ms);
  std::ranges::sort(offsets);
  const std::size_t majority = std::max({offsets.size(), voters, std::size_t{2}}) / 2 + 1;

  // A clock that is wrong has to come nearer than the limit, so that the broker's time does not swing.
  const bool was_wrong = own.agreed_ms && std::abs(*own.agreed_ms - own.machine_ms) > kClocksAgreeMs / 2;
  if (clocks_near(offsets, own.machine_ms, was_wrong ? kClocksAgreeMs / 2 : kClocksAgreeMs) >= majority)
    return own.machine_ms;
  const std::int64_t median_ms = offsets[offsets.size() / 2];
  if (clocks_near(offsets, median_ms, kClocksAgreeMs) >= majority) return median_ms;

  // No majority agrees. An earlier result stays while a clock supports it, and also if it deletes less.
  if (own.agreed_ms &&
      (clocks_near(offsets, *own.agreed_ms, kClocksAgreeMs) > 0 || *own.agreed_ms < own.machine_ms))
    return own.agreed_ms;
  for (const ClockSample& other : others)
    if (other.agreed_ms && clocks_near(offsets, *other.agreed_ms, kClocksAgreeMs) > 0) return other.agreed_ms;
  if (others.empty() || !least_ms) return std::nullopt;
  // After a power cut no broker has a result. The earliest clock that can be right deletes least.
  const auto earliest = std::ranges::lower_bound(offsets, *least_ms - kClocksAgreeMs);
  if (earliest == offsets.end()) return std::nullopt;
  // The folder's time may be ahead itself. So a clock that is far past it yields to a nearer one before it.
  const std::int64_t past_ms = *earliest - *least_ms;
  const bool yields = past_ms > ClusterClock::kOutageMs && earliest != offsets.begin() &&
                      *least_ms - *std::prev(earliest) < past_ms;
  return yields ? *std::prev(earliest) : *earliest;
}

}  // namespace kontiki::broker
