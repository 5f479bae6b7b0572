// A copy of a folder may have been recovered before, by the same plan. So the clock lengthens the plan's skips. Survivors
// on other machines have other clocks, and need not agree with these changes. See docs/design/repair.md.
#pragma once

#include "recovery/plan.h"

#include <cstdint>
#include <vector>

namespace kontiki::recovery {

// The metadata's first leader begins a further era, and so skips ids as after a start from old copies.
void begin_era_by_clock(Plan& plan, std::int64_t wall_ms);
// Only the keeper of a partition writes its skip. `own` are the brokers whose folders this run changes.
void lengthen_skips_by_clock(Plan& plan, const std::vector<NodeId>& own, std::int64_t wall_ms);

}  // namespace kontiki::recovery
