// Pager: the place of parked jobs among those in memory, in a group with priorities. See docs/design/priorities.md.

#include "share/parking/pager.h"

#include <algorithm>

namespace kontiki::share {

// Parking keeps more of the first jobs than this asks for, so no page goes in and out for ever.
bool Pager::is_needed_soon(const Turn& turn, LevelPlace parked) {
  const JobIndex& index = turn.index();
  if (index.order().is_fair) parked.offset = index.is_turn_of_page() ? Offset(0) : kOffsetMax;
  return !index.levels().has_before(parked, static_cast<std::int64_t>(turn.budget.page_rows() / 2 + 1));
}

// A page that awaits its repair holds up no other job.
LevelPlace Pager::first_parked(const Turn& turn) {
  if (first_parked_) return *first_parked_;
  const bool is_fair = turn.index().order().is_fair;
  LevelPlace first{Priority::kLowest, kOffsetMax};
  for (const auto& [index, page] : turn.window().parked().pages()) {
    if (place_of(page) >= first || unreadable_.contains(index)) continue;
    const bool are_all_ready = is_ready(page, turn.now);
    if (are_all_ready || (is_timed(page.wait) && first_left_ms(page, turn.now) < 0))
      first = std::min(first,
                       LevelPlace{page.level, are_all_ready && !is_fair ? page.summary.lowest : kOffsetMax});
  }
  first_parked_ = first;
  return first;
}

bool Pager::has_freed_line_above(const JobIndex& index, Priority level) const {
  const auto may_go = [&](KeyHash line) {
    const auto front = level_of_line(line) < level ? keys_->front(line) : std::nullopt;
    return front && !unreadable_.contains(front->page) && index.room_of(line) > 0;
  };
  return std::ranges::any_of(index.freed_keys(), may_go) ||
         std::any_of(freed_.begin(), freed_.lower_bound(line_of(0, level)), may_go) ||
         std::ranges::any_of(kPriorities, [&](Priority other) { return may_go(line_of(kKeyless, other)); });
}

NextJobs Pager::next_jobs(const Turn& turn, OffsetSet::Run among, Offset log_end) {
  const JobIndex& index = turn.index();
  const auto first = index.levels().first(among.first, among.last + 1);
  if (!first) return {};
  const LevelPlace parked = first_parked(turn);
  const bool knows_all = index.end() >= log_end && index.unread().empty() && !scan_from_;
  const bool may_be_outranked = first->level != Priority::kHighest &&
                                (!knows_all || (has_lines_ && has_freed_line_above(index, first->level)));
  return {.level = first->level,
          .end = parked.level == first->level ? parked.offset : kOffsetMax,
          .must_wait = parked < *first || may_be_outranked};
}

Offset Pager::first_ready(const Window& window, const Now& now) const {
  Offset first = kOffsetMax;
  for (const auto& [index, page] : window.parked().pages())
    if (page.wait != Wait::kBackOff && is_ready(page, now)) first = std::min(first, page.summary.lowest);
  return first;
}

}  // namespace kontiki::share
