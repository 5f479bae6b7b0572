// JobIndex: the priorities of jobs in a group with priorities. See docs/design/queues.md.

#include "share/index/job_index.h"

#include <algorithm>

namespace kontiki::share {

Priority JobIndex::priority_at(Offset offset) const {
  const auto at = entries_.find(offset);
  return at == entries_.end() ? Priority::kNormal : at->second.priority;
}

std::vector<Row> JobIndex::choose(const Window& window, Wait wait, std::size_t count, const Now& now,
                                  std::int64_t soon_ms) const {
  if (!order_.has_priorities) return choose_of_any_priority(window, wait, count, now, soon_ms);
  std::vector<Row> rows;
  if (wait == Wait::kReady) {
    const auto wanted = static_cast<std::int64_t>(count);
    const ReadyByPriority::Surplus last = by_priority_->surplus(wanted, order_.is_fair ? 2 * wanted : wanted);
    for (const Offset job :
         order_.is_fair ? key_queues_.choose_last_turns(static_cast<std::size_t>(last.jobs), last.priority)
                        : by_priority_->offsets_in(last))
      rows.push_back(row_of(window, job));
    return rows;
  }
  // The priority with the most candidates gets the page. The key queues have only two pages beyond their shares.
  const std::size_t candidates = count * (wait == Wait::kKey ? 2 : kPriorities.size());
  std::array<std::vector<Row>, kPriorities.size()> of_priorities;
  // The last candidates of the key queues may be needed at once, so the first priority that has enough for a page wins.
  std::vector<Row>* first_with_enough = nullptr;
  for (const Row& row : choose_of_any_priority(window, wait, candidates, now, soon_ms)) {
    std::vector<Row>& own = of_priorities.at(priority_number(priority_at(row.offset)));
    if (own.size() < count) own.push_back(row);
    if (first_with_enough == nullptr && own.size() > count / 4) first_with_enough = &own;
  }
  if (wait == Wait::kKey && order_.has_key_queues() && first_with_enough != nullptr)
    return std::move(*first_with_enough);
  for (std::vector<Row>& own : of_priorities)
    if (own.size() >= rows.size()) rows.swap(own);
  return rows;
}

}  // namespace kontiki::share
