#include "share/index/ready_by_priority.h"

#include <algorithm>
#include <functional>
#include <ranges>

namespace kontiki::share {

void ReadyByPriority::insert(PriorityPlace job, bool is_fresh) {
  (is_fresh ? again_ : fresh_).at(priority_number(job.priority)).erase(job.offset, job.offset);
  (is_fresh ? fresh_ : again_).at(priority_number(job.priority)).insert(job.offset, job.offset);
}

void ReadyByPriority::erase(PriorityPlace job) {
  for (auto* sets : {&fresh_, &again_}) sets->at(priority_number(job.priority)).erase(job.offset, job.offset);
}

std::optional<PriorityPlace> ReadyByPriority::first(Offset from, Offset end) const {
  for (const Priority priority : kPriorities) {
    Offset lowest = end;
    for (const OffsetSet* set : {&fresh(priority), &again(priority)})
      if (const auto run = set->next(from)) lowest = std::min(lowest, run->first);
    if (lowest < end) return PriorityPlace{priority, lowest};
  }
  return std::nullopt;
}

bool ReadyByPriority::has_before(PriorityPlace place, std::int64_t jobs) const {
  for (const Priority priority : kPriorities)
    if (priority < place.priority) jobs -= count(priority);
  for (const OffsetSet* set : {&fresh(place.priority), &again(place.priority)})
    for (const auto& [from, to] : set->runs()) {
      if (jobs <= 0 || from >= place.offset) break;
      jobs -= std::min(to + 1, place.offset) - from;
    }
  return jobs <= 0;
}

// The priority that fills most of a page, and of several the lowest.
ReadyByPriority::Surplus ReadyByPriority::surplus(std::int64_t wanted, std::int64_t kept) const {
  Surplus best;
  for (const Priority priority : kPriorities) {
    const std::int64_t staying = std::min(kept, count(priority));
    kept -= staying;
    if (const std::int64_t jobs = std::min(count(priority) - staying, wanted); jobs >= best.jobs)
      best = {priority, jobs};
  }
  return best;
}

std::vector<Offset> ReadyByPriority::offsets_in(Surplus last) const {
  std::vector<Offset> jobs;
  for (const OffsetSet* set : {&fresh(last.priority), &again(last.priority)}) {
    const std::int64_t enough = std::ssize(jobs) + last.jobs;
    for (const auto& [from, to] : set->runs() | std::views::reverse) {
      if (std::ssize(jobs) == enough) break;
      for (Offset at = to; at >= from && std::ssize(jobs) < enough; at = at - 1) jobs.push_back(at);
    }
  }
  std::ranges::sort(jobs, std::greater());
  jobs.resize(static_cast<std::size_t>(last.jobs));
  return jobs;
}

}  // namespace kontiki::share
