#include "share/offset_set.h"

#include <algorithm>
#include <iterator>

namespace kontiki::share {

void OffsetSet::insert(Offset first, Offset last) {
  auto after = runs_.upper_bound(last);
  if (after != runs_.begin() && std::prev(after)->second >= first) {
    erase(first, last);
    after = runs_.upper_bound(last);
  }
  count_ += last - first + 1;
  if (after != runs_.end() && after->first == last + 1) {
    last = after->second;
    after = runs_.erase(after);
  }
  if (after != runs_.begin() && std::prev(after)->second + 1 == first)
    std::prev(after)->second = last;
  else
    runs_.emplace_hint(after, first, last);
}

void OffsetSet::erase(Offset first, Offset last) {
  auto at = runs_.upper_bound(first);
  if (at != runs_.begin() && std::prev(at)->second >= first) --at;
  while (at != runs_.end() && at->first <= last) {
    const Run run{at->first, at->second};
    count_ -= std::min(run.last, last) - std::max(run.first, first) + 1;
    if (run.first < first)
      (at++)->second = first - 1;
    else
      at = runs_.erase(at);
    if (run.last > last) runs_.emplace_hint(at, last + 1, run.last);
  }
}

std::optional<OffsetSet::Run> OffsetSet::next(Offset from) const {
  const auto after = runs_.upper_bound(from);
  if (after != runs_.begin() && std::prev(after)->second >= from) return Run{from, std::prev(after)->second};
  if (after == runs_.end()) return std::nullopt;
  return Run{after->first, after->second};
}

std::optional<OffsetSet::Run> OffsetSet::run_of(Offset offset) const {
  const auto after = runs_.upper_bound(offset);
  if (after == runs_.begin() || std::prev(after)->second < offset) return std::nullopt;
  return Run{std::prev(after)->first, std::prev(after)->second};
}

}  // namespace kontiki::share
