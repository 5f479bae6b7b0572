#include "share/own_tries.h"

#include "base/check.h"
#include "model/job_option_headers.h"

#include <algorithm>

namespace kontiki::share {

void OwnTries::note(Offset job, std::int64_t tries) {
  CHECK(tries > 1, "one try raises no limit");
  tries_[job] = static_cast<std::int16_t>(std::min(tries, kOwnTriesMax));
}

void OwnTries::forget_unlocked(const Groups& groups) {
  if (tries_.size() <= 2 * size_after_sweep_ + kUnlockedMin) return;
  std::erase_if(tries_, [&groups](const auto& noted) {
    return std::ranges::none_of(groups.windows(), [&noted](const auto& group) {
      return group.second.part_from(noted.first).state == State::kAcquired;
    });
  });
  size_after_sweep_ = tries_.size();
}

std::int32_t OwnTries::of(Offset job) const {
  const auto noted = tries_.find(job);
  return noted == tries_.end() ? 0 : noted->second;
}

Offset OwnTries::next(Offset from) const {
  const auto noted = tries_.lower_bound(from);
  return noted == tries_.end() ? kOffsetMax : noted->first;
}

}  // namespace kontiki::share
