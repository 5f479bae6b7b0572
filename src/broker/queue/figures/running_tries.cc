#include "broker/queue/figures/running_tries.h"

#include "base/check.h"

#include <iterator>
#include <utility>

namespace kontiki::broker {

void RunningTries::split(Offset at) {
  const auto next = runs_.lower_bound(at);
  if (next == runs_.begin()) return;
  Run& before = std::prev(next)->second;
  if (before.last < at) return;
  if (runs_.size() < kRunsMax) runs_.emplace_hint(next, at, before);
  before.last = at - 1;
}

void RunningTries::begin(Offset first, Run run) {
  auto next = runs_.end();
  if (!runs_.empty() && runs_.rbegin()->second.last >= first) {
    split(run.last + 1);
    split(first);
    next = runs_.erase(runs_.lower_bound(first), runs_.upper_bound(run.last));
  }
  CHECK(first <= run.last && (next == runs_.begin() || std::prev(next)->second.last < first));
  if (runs_.size() < kRunsMax) runs_.emplace_hint(next, first, std::move(run));
  ++begun_;
}

const RunningTries::Run* RunningTries::find(Offset job) const {
  const auto next = runs_.upper_bound(job);
  return next != runs_.begin() && std::prev(next)->second.last >= job ? &std::prev(next)->second : nullptr;
}

void RunningTries::sweep(const share::Window& window) {
  if (begun_ < kept_ + kSpareRuns) return;
  std::erase_if(runs_, [&window](const auto& one) {
    for (auto at = window.ranges().upper_bound(one.second.last); at != window.ranges().begin();) {
      --at;
      if (at->second.last < one.first) break;
      if (at->second.state == share::State::kAcquired) return false;
    }
    return true;
  });
  begun_ = 0;
  kept_ = runs_.size();
}

}  // namespace kontiki::broker
