#include "share/spent_keys.h"

#include "base/fields.h"

#include <algorithm>

namespace kontiki::share {
namespace {

// So an eighth of the times have passed at most, while keys come and go.
constexpr std::size_t kSweptForEachTime = 8;
constexpr std::size_t kSweptForEachChange = 64;

}  // namespace

bool SpentKeys::has_times(const Change& change) {
  return std::ranges::any_of(change.spent, &SpentUntil::is_in_spent_keys);
}

void SpentKeys::apply(const Change& change) {
  if (change.kind != Change::Kind::kParts) groups_.erase(change.group);
  if (!has_times(change) && (change.decided_ms == 0 || !groups_.contains(change.group))) return;
  KeyTimes& times = groups_[change.group];
  times.sweep(kSweptForEachChange + kSweptForEachTime * change.spent.size(),
              change.decided_ms - kClocksDifferMs);
  for (const SpentUntil& time : change.spent)
    if (time.is_in_spent_keys()) times.set(time.key & ~kInSpentKeys, time.full_ms);
  if (times.size() == 0) groups_.erase(change.group);
}

const KeyTimes* SpentKeys::find(const std::string& group) const {
  const auto at = groups_.find(group);
  return at == groups_.end() ? nullptr : &at->second;
}

void SpentKeys::write(ByteWriter& out) const {
  write_fields(out, PlainFields{}, groups_);
}

bool SpentKeys::read(ByteReader& in) {
  groups_.clear();
  return read_fields(in, PlainFields{}, groups_) &&
         std::ranges::none_of(groups_, [](const auto& one) { return one.second.size() == 0; });
}

}  // namespace kontiki::share
