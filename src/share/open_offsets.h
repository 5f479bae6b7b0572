// The offsets of a window that are open: not finished, not acquired, and not on their way to a dead letter. A redrive may
// take only those. Pure. A null window stands for a group that has not begun.
#pragma once

#include "model/ids.h"
#include "share/window.h"

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

namespace kontiki::share {

struct OffsetRun {
  Offset first;
  Offset last;
  friend bool operator==(const OffsetRun&, const OffsetRun&) = default;
};

// From `from` to before `end`, rising; the first `runs_max` of them.
std::vector<OffsetRun> open_runs(const Window* window, Offset from, Offset end, std::size_t runs_max);
bool is_open(const Window* window, Offset first, Offset last);
// How many of the parts lie between two open offsets. Finishing such a part costs two ranges.
std::int64_t gaps_made_by(const Window& window, std::span<const Part> parts);

}  // namespace kontiki::share
