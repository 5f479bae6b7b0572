#include "share/open_offsets.h"

#include <algorithm>

namespace kontiki::share {

std::vector<OffsetRun> open_runs(const Window* window, Offset from, Offset end, std::size_t runs_max) {
  std::vector<OffsetRun> runs;
  // False if the run is one too many.
  const auto add = [&](Offset last) {
    last = std::min(last, end - 1);
    if (!runs.empty() && runs.back().last + 1 == from)
      runs.back().last = last;
    else if (runs.size() < runs_max)
      runs.push_back({from, last});
    else
      return false;
    return true;
  };
  if (window != nullptr) {
    for (from = std::max(from, window->start()); from < std::min(end, window->end());) {
      const Part part = window->part_from(from);
      const bool is_taken =
          part.state != State::kAvailable && part.state != State::kBackingOff && part.state != State::kParked;
      if (!is_taken && !add(part.last)) return runs;
      from = part.last + 1;
    }
  }
  if (from < end) add(end - 1);
  return runs;
}

bool is_open(const Window* window, Offset first, Offset last) {
  return open_runs(window, first, last + 1, 1) == std::vector<OffsetRun>{{first, last}};
}

std::int64_t gaps_made_by(const Window& window, std::span<const Part> parts) {
  return std::ranges::count_if(
      parts, [&](const Part& part) { return is_open(&window, part.first - 1, part.last + 1); });
}

}  // namespace kontiki::share
