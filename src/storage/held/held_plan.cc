#include "storage/held/held_plan.h"

#include <algorithm>
#include <limits>

namespace kontiki::storage {
namespace {

constexpr std::uint64_t kTinyHeldBytes = 64u << 10;  // a copy of so much costs less than another file
constexpr std::size_t kJoinedFilesMax = 64;

class HeldPlanner {
 public:
  HeldPlanner(Log& log, const HeldOutlook& outlook)
      : held_(log.held.edit()), start_(log.start.index), outlook_(outlook) {}

  std::optional<HeldStep> plan() {
    if (const auto at = emptiest()) return joined(*at);
    if (const auto step = next_erasure()) return step;
    if (const auto at = next_to_measure()) return HeldStep{.first = *at};
    if (const auto at = oldest_with_aborts()) return joined(*at);
    for (std::size_t i = 0; i + 1 < size(); ++i) {
      const auto [small, large] = std::minmax({live_bytes(i), live_bytes(i + 1)});
      if (!is_paused(i) && may_join(i + 1, i, live_bytes(i)) && large <= 2 * small + kTinyHeldBytes)
        return joined(i);
    }
    return std::nullopt;
  }

 private:
  std::size_t size() const { return outlook_.needed.size(); }
  const Segment& segment(std::size_t i) const { return held_.segments[i]; }
  HeldMeasure& measure(std::size_t i) { return held_.measures[segment(i).first()]; }
  bool is_paused(std::size_t i) {
    const HeldMeasure& known = measure(i);
    const bool awaits_others =
        known.expired_to > outlook_.unagreed_from && known.expired_to <= outlook_.unagreed_to;
    return awaits_others || outlook_.steady_ms < known.paused_until_ms;
  }
  // An upper bound.
  std::uint64_t live_bytes(std::size_t i) { return measure(i).live_bytes.value_or(segment(i).bytes); }

  std::optional<std::size_t> emptiest() {
    std::optional<std::size_t> best;
    const auto share = [&](std::size_t i) {
      return static_cast<double>(live_bytes(i)) / static_cast<double>(segment(i).bytes);
    };
    for (std::size_t i = 0; i < size(); ++i)
      if (measure(i).is_wasteful && !is_paused(i) && (!best || share(i) < share(*best))) best = i;
    return best;
  }

  bool is_outdated(std::size_t i) {
    const HeldMeasure& known = measure(i);
    const RecordFilter::Needed& needed = outlook_.needed[i];
    // Compaction in place has left a header of each batch.
    const bool may_have_fillers = outlook_.deletions_stay_ms && segment(i).is_compacted();
    if (!may_have_fillers && !may_be_wasteful(segment(i), needed)) return false;
    return !known.live_bytes || needed.count < known.needed_min || needed.count > known.needed ||
           known.had_expired != span_of(segment(i), outlook_.expired_below).has_expired;
  }

  // An overdue record goes however small it is. The file is read first, since a copy that loses nothing is wasted.
  std::optional<HeldStep> next_erasure() {
    for (const std::size_t i : outlook_.overdue) {
      const HeldMeasure& known = measure(i);
      if (is_paused(i) ||
          (known.erased_ms && outlook_.steady_ms - *known.erased_ms < outlook_.overdue_after_ms))
        continue;
      if (known.has_expired_records)
        return HeldStep{.first = i, .copies = true, .copy_bytes = live_bytes(i), .erases = true};
      if (!known.live_bytes || !known.had_expired || known.needed != outlook_.needed[i].count)
        return HeldStep{.first = i, .erases = true};
    }
    return std::nullopt;
  }

  // The one with the fewest needed records for its size comes first.
  std::optional<std::size_t> next_to_measure() {
    std::optional<std::size_t> best;
    std::uint64_t outdated_bytes = 0;
    bool has_waited = false;
    const auto density = [&](std::size_t i) {
      return static_cast<double>(outlook_.needed[i].count) / static_cast<double>(segment(i).bytes);
    };
    for (std::size_t i = 0; i < size(); ++i) {
      std::optional<std::int64_t>& since_ms = measure(i).outdated_since_ms;
      if (!is_outdated(i) || is_paused(i)) {
        since_ms.reset();
        continue;
      }
      if (!since_ms) since_ms = outlook_.steady_ms;
      has_waited |= outlook_.steady_ms - *since_ms >= outlook_.patience_ms;
      outdated_bytes += segment(i).bytes;
      if (!best || density(i) < density(*best)) best = i;
    }
    return has_waited || outdated_bytes > 2 * outlook_.segment_bytes ? best : std::nullopt;
  }

  std::optional<std::size_t> oldest_with_aborts() {
    if (!outlook_.wants_aborted_gone) return std::nullopt;
    for (std::size_t i = 0; i < size(); ++i) {
      if (!segment(i).may_have_aborts()) continue;
      const bool may_try = !is_paused(i) && outlook_.steady_ms >= measure(i).aborts_stay_until_ms;
      return may_try ? std::optional(i) : std::nullopt;
    }
    return std::nullopt;
  }

  // A joined file is compacted since the latest time of its parts. If any files were joined, that time would rise for
  // ever, and deletions of keys would never go. So only files of the same quarter of their stay are joined.
  bool are_compacted_alike(std::size_t one, std::size_t other) const {
    if (!outlook_.deletions_stay_ms) return true;
    const std::int64_t stay_ms = *outlook_.deletions_stay_ms;
    const auto period = [&](std::size_t i) {
      const std::int64_t since_ms = segment(i).clean_since_ms();
      return outlook_.wall_ms - since_ms > stay_ms ? -1 : since_ms / std::max<std::int64_t>(stay_ms / 4, 1);
    };
    return segment(one).is_clean() && segment(other).is_clean() && period(one) == period(other);
  }

  // A file is copied again only together with half as much, so each byte is copied a logarithmic number of times.
  bool may_join(std::size_t i, std::size_t member, std::uint64_t bytes) {
    const bool is_same_side = (segment(i).first() > start_) == (segment(member).first() > start_);
    return is_same_side && are_compacted_alike(i, member) && !is_paused(i) &&
           live_bytes(i) <= 2 * bytes + kTinyHeldBytes && bytes + live_bytes(i) <= outlook_.segment_bytes;
  }

  HeldStep joined(std::size_t at) {
    HeldStep step{.first = at, .copies = true, .copy_bytes = live_bytes(at)};
    for (; step.count < kJoinedFilesMax; ++step.count) {
      const std::size_t next = step.first + step.count;
      if (next < size() && may_join(next, at, step.copy_bytes)) {
        step.copy_bytes += live_bytes(next);
      } else if (step.first > 0 && may_join(step.first - 1, at, step.copy_bytes)) {
        step.copy_bytes += live_bytes(--step.first);
      } else {
        break;
      }
    }
    return step;
  }

  Held& held_;
  const Index start_;
  const HeldOutlook& outlook_;
};

}  // namespace

EntrySpan span_of(const Segment& segment, Offset expired_below) {
  return {.first = segment.first(),
          .last = segment.last,
          .from = segment.prev.next_offset,
          .to = segment.next_offset,
          .has_expired = segment.next_offset <= expired_below};
}

Retention without_needs(const HoldRule& rule, bool is_nearly_full) {
  Retention retention = rule.retention;
  retention.keep_from = Offset(std::numeric_limits<std::int64_t>::max());
  if (rule.holding.keeps_unfinished) retention.finished_below = retention.keep_from;
  if (rule.holding.keeps_unfinished && is_nearly_full) retention.counted = Counted::kAll;
  return retention;
}

bool may_be_wasteful(const Segment& segment, const RecordFilter::Needed& needed) {
  return !needed.is_whole || 4 * segment.command_bytes > segment.bytes;
}

std::optional<HeldStep> plan_held_step(Log& log, const HeldOutlook& outlook) {
  return HeldPlanner(log, outlook).plan();
}

}  // namespace kontiki::storage
