// JobIndex: what single jobs wait for, for people who look at a queue.

#include "share/index/job_index.h"

#include <algorithm>

namespace kontiki::share {

JobIndex::Waiting JobIndex::waiting_of(Offset offset) const {
  const auto at = entries_.find(offset);
  if (at == entries_.end()) return {};
  const Entry& entry = at->second;
  return {entry.wait.value_or(Wait::kReady), entry.due_at_ms};
}

Offset JobIndex::next_to_go(Offset from) const {
  const auto given_back = held_back_.next(from);
  return std::min(first_ready(from), given_back ? given_back->first : kOffsetMax);
}

Offset JobIndex::next_waiting(bool behind_key, Offset first, Offset last) const {
  if ((behind_key ? entries_that(Wait::kKey) : entries_that(Wait::kDelay) + entries_that(Wait::kLongDelay)) ==
      0)
    return kOffsetMax;
  for (auto at = entries_.lower_bound(first); at != entries_.end() && at->first <= last; ++at) {
    const std::optional<Wait> wait = at->second.wait;
    if (behind_key ? wait == Wait::kKey : wait == Wait::kDelay || wait == Wait::kLongDelay) return at->first;
  }
  return kOffsetMax;
}

}  // namespace kontiki::share
