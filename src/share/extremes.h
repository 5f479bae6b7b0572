// The largest offset and the largest times in the state of share groups.
#pragma once

#include "model/ids.h"

#include <cstdint>
#include <limits>

namespace kontiki::share {

// No offset is larger, so that arithmetic on them cannot overflow.
inline constexpr Offset kOffsetMax{std::numeric_limits<std::int64_t>::max() / 2};
inline constexpr std::int64_t kTimeMaxMs = std::int64_t{1} << 60;  // likewise, of a saved time
// The longest back-off. A delay has about the same bound.
inline constexpr std::int64_t kWaitMsMax = 11'574 * std::int64_t{86'400'000};
// This is the due time of a job that waits for a batch. No delay reaches it.
inline constexpr std::int64_t kEndlessMs = kTimeMaxMs;
inline constexpr std::int64_t kNoDeadline = std::numeric_limits<std::int64_t>::max();
inline constexpr std::int64_t kAnyNumber = std::numeric_limits<std::int64_t>::max();  // of jobs: no limit

}  // namespace kontiki::share
