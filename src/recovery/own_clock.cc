#include "recovery/own_clock.h"

#include <algorithm>

namespace kontiki::recovery {

void begin_era_by_clock(Plan& plan, std::int64_t wall_ms) {
  plan.metadata_campaign_term = term_after_copy(plan.metadata_term, wall_ms).value_or(Term());
}

void lengthen_skips_by_clock(Plan& plan, const std::vector<NodeId>& own, std::int64_t wall_ms) {
  for (auto& [log_id, forced] : plan.forced)
    if (forced.is_skip_guessed && std::ranges::count(own, forced.keeper) > 0)
      forced.skipped += place_in_era(term_of_restore(wall_ms)) * kOffsetsPerPlace;
}

}  // namespace kontiki::recovery
