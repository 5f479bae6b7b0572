#include "share/recent_verdicts.h"

#include "base/fnv.h"

#include <algorithm>
#include <span>

namespace kontiki::share {
namespace {

std::uint64_t hash_of_taker(std::string_view group, std::string_view member) {
  return fnv1a(std::as_bytes(std::span(member)), fnv1a(std::as_bytes(std::span(group))));
}

}  // namespace

std::optional<VerdictKind> verdict_in(const Change& change) {
  const auto acquires = [](const Part& part) { return part.state == State::kAcquired; };
  if (change.lock.member.empty() || std::ranges::any_of(change.parts, acquires)) return std::nullopt;
  return static_cast<VerdictKind>(change.lock.ms);
}

void RecentVerdicts::keep_newest(std::size_t ranges) {
  if (ring_.size() <= ranges) return;
  std::ranges::rotate(ring_, ring_.begin() + static_cast<std::ptrdiff_t>(std::exchange(oldest_, 0)));
  const auto kept = ring_.end() - static_cast<std::ptrdiff_t>(ranges);
  for (auto key = ring_.begin(); key != kept; ++key) ranges_.erase(*key);
  ring_ = std::vector<Key>(kept, ring_.end());
}

void RecentVerdicts::note(const Change& change) {
  if (!verdict_in(change)) return;
  const std::uint64_t taker = hash_of_taker(change.group, change.lock.member);
  for (auto part = change.parts.begin(); part != change.parts.end(); ++part) {
    const Key key{taker, part->first};
    // Neighbours with different results need only one range.
    while (part + 1 != change.parts.end() && (part + 1)->first == part->last + 1) ++part;
    if (!ranges_.emplace(key, Range{part->last, static_cast<VerdictKind>(change.lock.ms)}).second) continue;
    if (ring_.size() < kRangesMax) {
      ring_.push_back(key);
    } else {
      ranges_.erase(std::exchange(ring_[oldest_], key));
      oldest_ = (oldest_ + 1) % kRangesMax;
    }
  }
}

std::optional<VerdictKind> RecentVerdicts::find(std::string_view group, std::string_view member,
                                                Offset offset) const {
  const std::uint64_t taker = hash_of_taker(group, member);
  const auto next = ranges_.upper_bound({taker, offset});
  if (next == ranges_.begin()) return std::nullopt;
  const auto& [key, range] = *std::prev(next);
  return key.first == taker && range.last >= offset ? std::optional(range.kind) : std::nullopt;
}

}  // namespace kontiki::share
