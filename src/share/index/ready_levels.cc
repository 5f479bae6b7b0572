#include "share/index/ready_levels.h"

#include <algorithm>
#include <functional>
#include <ranges>

namespace kontiki::share {

void ReadyLevels::insert(LevelPlace job, bool is_fresh) {
  (is_fresh ? again_ : fresh_).at(priority_number(job.level)).erase(job.offset, job.offset);
  (is_fresh ? fresh_ : again_).at(priority_number(job.level)).insert(job.offset, job.offset);
}

void ReadyLevels::erase(LevelPlace job) {
  for (auto* sets : {&fresh_, &again_}) sets->at(priority_number(job.level)).erase(job.offset, job.offset);
}

std::optional<LevelPlace> ReadyLevels::first(Offset from, Offset end) const {
  for (const Priority level : kPriorities) {
    Offset lowest = end;
    for (const OffsetSet* set : {&fresh(level), &again(level)})
      if (const auto run = set->next(from)) lowest = std::min(lowest, run->first);
    if (lowest < end) return LevelPlace{level, lowest};
  }
  return std::nullopt;
}

bool ReadyLevels::has_before(LevelPlace place, std::int64_t jobs) const {
  for (const Priority level : kPriorities)
    if (level < place.level) jobs -= count(level);
  for (const OffsetSet* set : {&fresh(place.level), &again(place.level)})
    for (const auto& [from, to] : set->runs()) {
      if (jobs <= 0 || from >= place.offset) break;
      jobs -= std::min(to + 1, place.offset) - from;
    }
  return jobs <= 0;
}

// The level that fills most of a page, and of several the lowest.
ReadyLevels::Surplus ReadyLevels::surplus(std::int64_t wanted, std::int64_t kept) const {
  Surplus best;
  for (const Priority level : kPriorities) {
    const std::int64_t staying = std::min(kept, count(level));
    kept -= staying;
    if (const std::int64_t jobs = std::min(count(level) - staying, wanted); jobs >= best.jobs)
      best = {level, jobs};
  }
  return best;
}

std::vector<Offset> ReadyLevels::offsets_in(Surplus last) const {
  std::vector<Offset> jobs;
  for (const OffsetSet* set : {&fresh(last.level), &again(last.level)}) {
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
