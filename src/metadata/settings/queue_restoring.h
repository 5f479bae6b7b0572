// The topic settings that belong to `kontiki restore`.
#pragma once

#include <string_view>

namespace kontiki::metadata {

// It holds a paused queue while a restore sets the state of its jobs. The queue parks jobs, and ends none.
// A topic with LogAppendTime also takes the time of each batch as the time of its append.
inline constexpr std::string_view kQueueRestoring = "queue.restoring";
// It says how far `restore --merge` has come. Brokers only store it.
inline constexpr std::string_view kQueueMerged = "queue.merged";

}  // namespace kontiki::metadata
