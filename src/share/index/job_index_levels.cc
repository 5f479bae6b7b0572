// JobIndex: the levels of jobs in a group with priorities. See docs/design/priorities.md.

#include "share/index/job_index.h"
#include "share/parking/parked_keys.h"

#include <algorithm>

namespace kontiki::share {

Priority JobIndex::level_at(Offset offset) const {
  const auto at = entries_.find(offset);
  return at == entries_.end() ? Priority::kNormal : at->second.level;
}

// A lock has begun or ended, and the lines of a key share its limits.
void JobIndex::touch_other_lines(const Entry& entry) {
  for (const Priority level : kPriorities) {
    const KeyHash name = line_of(entry.key, level);
    if (const auto line = keys_.find(name); line != keys_.end())
      touch(line->second);
    else if (!entry.is_locked && order_.parked_keys != nullptr && order_.parked_keys->front(name))
      freed_keys_.push_back(name);
  }
}

std::vector<Row> JobIndex::choose(const Window& window, Wait wait, std::size_t count, const Now& now,
                                  std::int64_t soon_ms) const {
  if (!order_.has_priorities) return choose_of_any_level(window, wait, count, now, soon_ms);
  std::vector<Row> rows;
  if (wait == Wait::kReady) {
    const auto wanted = static_cast<std::int64_t>(count);
    const ReadyLevels::Surplus last = levels_->surplus(wanted, order_.is_fair ? 2 * wanted : wanted);
    for (const Offset job : order_.is_fair
                                ? choose_last_turns(static_cast<std::size_t>(last.jobs), last.level)
                                : levels_->offsets_in(last))
      rows.push_back(row_of(window, job));
    return rows;
  }
  // The level with the most candidates gets the page. The lines have only two pages beyond their shares.
  const std::size_t candidates = count * (wait == Wait::kKey ? 2 : kPriorities.size());
  std::array<std::vector<Row>, kPriorities.size()> by_level;
  for (const Row& row : choose_of_any_level(window, wait, candidates, now, soon_ms))
    if (std::vector<Row>& own = by_level.at(priority_number(level_at(row.offset))); own.size() < count)
      own.push_back(row);
  for (std::vector<Row>& own : by_level)
    if (own.size() >= rows.size()) rows.swap(own);
  return rows;
}

}  // namespace kontiki::share
