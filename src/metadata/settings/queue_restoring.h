// The setting by which a restore holds a queue while it sets the state of its jobs. The queue parks jobs, and ends none.
#pragma once

#include <string_view>

namespace kontiki::metadata {

inline constexpr std::string_view kQueueRestoring = "queue.restoring";

}  // namespace kontiki::metadata
