#include "share/ready_times.h"

#include <algorithm>
#include <iterator>

namespace kontiki::share {

ReadyTimes::ReadyTimes(const Window& window, std::int64_t now_ms) {
  for (const auto& [first, range] : window.ranges())
    if (range.state == State::kAvailable && range.deliveries > 0) insert(first, {range.last, now_ms});
}

void ReadyTimes::apply(const Window& window, const Change& change, std::int64_t now_ms) {
  for (const Part& part : change.parts) {
    erase(part.first, part.last);
    if (part.state != State::kAvailable || part.first < window.start()) continue;
    // A job that comes back untried, from a worker or a page, keeps the age of its record.
    const State before = window.part_from(part.first).state;
    const bool ends_delay = before == State::kAvailable && !change.ranks.empty();
    if (part.deliveries > 0 || before == State::kBackingOff || ends_delay)
      insert(part.first, {part.last, now_ms});
  }
  if (change.page && !runs_.empty())
    for (const auto& [first, last] : offsets_of(change.page->rows)) erase(first, last);
}

std::optional<ReadyTimes::Run> ReadyTimes::run_of(Offset job) const {
  const auto next = runs_.upper_bound(job);
  if (next == runs_.begin() || std::prev(next)->second.last < job) return std::nullopt;
  return std::prev(next)->second;
}

void ReadyTimes::insert(Offset first, Run run) {
  const auto at = runs_.emplace(first, run).first;
  if (runs_.size() <= kExactRunsMax) return;
  const auto join_next = [this](auto left) {
    const auto right = std::next(left);
    if (right == runs_.end() || left->second.last + 1 != right->first) return;
    left->second = {right->second.last, std::min(left->second.since_ms, right->second.since_ms)};
    runs_.erase(right);
  };
  join_next(at);
  if (at != runs_.begin()) join_next(std::prev(at));
}

void ReadyTimes::erase(Offset first, Offset last) {
  if (runs_.empty()) return;
  if (const auto cut = run_of(last); cut && cut->last > last) runs_.emplace(last + 1, *cut);
  const auto next = runs_.erase(runs_.lower_bound(first), runs_.upper_bound(last));
  if (next == runs_.begin()) return;
  Run& before = std::prev(next)->second;
  before.last = std::min(before.last, first - 1);
}

std::string ReadyTimes::broken_invariant(const Window& window) const {
  Offset end(0);
  for (const auto& [first, run] : runs_) {
    if (first < end || run.last < first) return "runs of ready times overlap";
    if (window.part_from(run.last).state != State::kAvailable)
      return "a job with a ready time is not available";
    end = run.last + 1;
  }
  return "";
}

}  // namespace kontiki::share
