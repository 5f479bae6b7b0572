// A child that has failed is archiving in its window until its parent has the error. It gets no dead letter, so no figure
// may count it as dead.
#pragma once

#include "partition/partition.h"

#include <cstdint>
#include <string_view>

namespace kontiki::partition {

// Counts such children of the group from the offset `start` on.
inline std::int64_t count_failed_children(const Partition& state, std::string_view group, Offset start) {
  const share::Window* window = state.share_groups().find(group);
  if (window == nullptr || window->archiving_records() == 0 || group != state.children().group()) return 0;
  std::int64_t count = 0;
  for (const auto& [parents, jobs] : state.children().due()) {
    for (auto job = jobs.lower_bound(start); job != jobs.end(); ++job) {
      const auto range = window->find(*job);
      if (range == window->ranges().end()) continue;
      if (range->second.state == share::State::kArchiving && !range->second.has_result()) ++count;
    }
  }
  return count;
}

}  // namespace kontiki::partition
