#include "share/parking/lost_page.h"

namespace kontiki::share {

Change without_page(const std::string& group, const Window& window, Index page,
                    const OffsetBitmap& elsewhere) {
  Change change{.group = group, .start = {}, .lock = {}, .parts = {}};
  const auto found = window.parked().pages().find(page);
  if (found == window.parked().pages().end()) return change;
  const PageSummary& all = found->second.summary;
  const OffsetBitmap& parked = window.parked().offsets();
  for (auto job = parked.next(all.lowest); job && *job <= all.highest; job = parked.next(*job + 1)) {
    if (elsewhere.contains(*job)) continue;
    if (change.parts.size() > kPageRowsMax) return change;
    append(change.parts, {*job, *job, State::kAvailable});
  }
  change.edit = PageEdit{page};
  return change;
}

}  // namespace kontiki::share
