// JobIndex: the priorities of jobs in a group with priorities. See docs/design/priorities.md.

#include "share/index/job_index.h"
#include "share/parking/parked_keys.h"

#include <algorithm>

namespace kontiki::share {

Priority JobIndex::priority_at(Offset offset) const {
  const auto at = entries_.find(offset);
  return at == entries_.end() ? Priority::kNormal : at->second.priority;
}

// A lock has begun or ended, and the key queues of a key share its limits.
void JobIndex::touch_other_lines(const Entry& entry) {
  for (const Priority priority : kPriorities) {
    const KeyHash name = key_queue_of(entry.key, priority);
    if (const auto key_queue = keys_.find(name); key_queue != keys_.end())
      touch(key_queue->second);
    else if (!entry.is_locked && order_.parked_keys != nullptr && order_.parked_keys->front(name))
      freed_keys_.push_back(name);
  }
}

std::vector<Row> JobIndex::choose(const Window& window, Wait wait, std::size_t count, const Now& now,
                                  std::int64_t soon_ms) const {
  if (!order_.has_priorities) return choose_of_any_priority(window, wait, count, now, soon_ms);
  std::vector<Row> rows;
  if (wait == Wait::kReady) {
    const auto wanted = static_cast<std::int64_t>(count);
    const ReadyByPriority::Surplus last = by_priority_->surplus(wanted, order_.is_fair ? 2 * wanted : wanted);
    for (const Offset job : order_.is_fair
                                ? choose_last_turns(static_cast<std::size_t>(last.jobs), last.priority)
                                : by_priority_->offsets_in(last))
      rows.push_back(row_of(window, job));
    return rows;
  }
  // The priority with the most candidates gets the page. The key queues have only two pages beyond their shares.
  const std::size_t candidates = count * (wait == Wait::kKey ? 2 : kPriorities.size());
  std::array<std::vector<Row>, kPriorities.size()> of_priorities;
  for (const Row& row : choose_of_any_priority(window, wait, candidates, now, soon_ms))
    if (std::vector<Row>& own = of_priorities.at(priority_number(priority_at(row.offset)));
        own.size() < count)
      own.push_back(row);
  for (std::vector<Row>& own : of_priorities)
    if (own.size() >= rows.size()) rows.swap(own);
  return rows;
}

}  // namespace kontiki::share
