// Pager: the place of parked jobs among those in memory, in a group with priorities. See docs/design/queues.md.

#include "share/parking/pager.h"

#include <algorithm>

namespace kontiki::share {

// Parking keeps more of the first jobs than this asks for, so no page goes in and out for ever.
bool Pager::is_needed_soon(const Turn& turn, PriorityPlace parked) {
  const JobIndex& index = turn.index();
  if (index.order().is_fair) parked.offset = index.key_queues().is_turn_of_page() ? Offset(0) : kOffsetMax;
  return !index.by_priority().has_before(parked, static_cast<std::int64_t>(turn.budget.page_rows() / 2 + 1));
}

// A page that awaits its repair holds up no other job.
PriorityPlace Pager::first_parked(const Turn& turn) {
  if (first_parked_) return *first_parked_;
  const bool is_fair = turn.index().order().is_fair;
  PriorityPlace first{Priority::kLowest, kOffsetMax};
  for (const auto& [index, page] : turn.window().parked().pages()) {
    if (place_of(page) >= first || unreadable_.contains(index)) continue;
    const bool are_all_ready = is_ready(page, turn.now);
    if (are_all_ready || (is_timed(page.wait) && first_left_ms(page, turn.now) < 0))
      first = std::min(
          first, PriorityPlace{page.priority, are_all_ready && !is_fair ? page.summary.lowest : kOffsetMax});
  }
  first_parked_ = first;
  return first;
}

bool Pager::has_freed_key_queue_above(const JobIndex& index, Priority priority) const {
  const auto may_go = [&](KeyHash key_queue) {
    const auto front = priority_of_key_queue(key_queue) < priority ? keys_->front(key_queue) : std::nullopt;
    return front && !unreadable_.contains(front->page) && index.key_queues().room_of(key_queue) > 0;
  };
  return std::ranges::any_of(index.key_queues().freed(), may_go) ||
         std::any_of(freed_.begin(), freed_.lower_bound(key_queue_of(0, priority)), may_go) ||
         std::ranges::any_of(kPriorities,
                             [&](Priority other) { return may_go(key_queue_of(kKeyless, other)); });
}

NextJobs Pager::next_jobs(const Turn& turn, OffsetSet::Run among, Offset log_end) {
  const JobIndex& index = turn.index();
  const auto first = index.by_priority().first(among.first, among.last + 1);
  if (!first) return {};
  const PriorityPlace parked = first_parked(turn);
  const bool knows_all = index.end() >= log_end && index.unread().empty() && !scan_from_;
  const bool may_be_outranked =
      first->priority != Priority::kHighest &&
      (!knows_all || (has_key_queues_ && has_freed_key_queue_above(index, first->priority)));
  return {.priority = first->priority,
          .end = parked.priority == first->priority ? parked.offset : kOffsetMax,
          .must_wait = parked < *first || may_be_outranked};
}

Offset Pager::first_ready(const Window& window, const Now& now) const {
  Offset first = kOffsetMax;
  for (const auto& [index, page] : window.parked().pages())
    if (page.wait != Wait::kBackOff && is_ready(page, now)) first = std::min(first, page.summary.lowest);
  return first;
}

}  // namespace kontiki::share
