#include "broker/replicas/local_retention.h"

#include <algorithm>

namespace kontiki::broker {

void keep_until_uploaded(storage::Retention& retention, LocalLimits local, const partition::Partition& state,
                         Offset held_end) {
  if (storage::is_lower_limit(local.time_ms, retention.time_ms)) retention.time_ms = local.time_ms;
  if (storage::is_lower_limit(local.bytes, retention.bytes)) retention.bytes = local.bytes;
  // While records wait for their upload, a small surplus would ask for small objects.
  retention.drops_small_surplus = state.tier().end() >= state.high_watermark();
  Offset needed = state.awaits_objects() ? Offset(0) : state.tier().end();
  // The pages of parked jobs are commands, which no object has. They stand behind their jobs.
  for (const auto& [group, window] : state.share_groups().windows())
    if (!window.parked().pages().empty()) needed = std::min(needed, window.start());
  retention.keep_from = std::max(std::min(retention.keep_from, needed), state.deleted_below());
  // Held segments expire whatever `keep_from` is. A topic may have some from before it was tiered.
  if (held_end > retention.keep_from) retention.time_ms = retention.bytes = -1;
}

}  // namespace kontiki::broker
