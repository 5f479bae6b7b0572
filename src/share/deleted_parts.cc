#include "share/deleted_parts.h"

namespace kontiki::share {

std::vector<Part> deleted_parts(const Window& window, Offset log_start) {
  std::vector<Part> parts;
  Offset from = window.start();
  if (from >= log_start) return parts;
  const auto finish_below = [&](Offset end) {
    if (window.unfinished_in(from, end) > 0)
      parts.push_back({.first = from, .last = end - 1, .state = State::kFinished});
  };
  for (const auto& [first, range] : window.ranges()) {
    if (first >= log_start) break;
    if (range.state != State::kArchiving) continue;
    finish_below(first);
    from = range.last + 1;
  }
  finish_below(log_start);
  return parts;
}

}  // namespace kontiki::share
