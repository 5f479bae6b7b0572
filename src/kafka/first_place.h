// The header by which a job keeps its identity when a restore gives it another offset. Its dead letter and its result have
// it too. Pure. See docs/design/backup.md.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace kontiki::kafka {

inline constexpr std::string_view kFirstPlaceHeader = "x-opt-first-place";

// The value of the header. ListJobs takes it as an origin.
inline std::string first_place(const std::string& queue, std::int32_t partition, std::int64_t offset) {
  return queue + '/' + std::to_string(partition) + '/' + std::to_string(offset);
}

}  // namespace kontiki::kafka
