// The end of a worker's output travels to its dead letter inside Part::reason: behind the reason, and a byte that UTF-8
// does not have. Pure.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace kontiki::share {

inline constexpr std::size_t kOutputBytesMax = 16u << 10;
// Of the letters that one group has yet to write in a partition. Further letters have only their reasons.
inline constexpr std::size_t kWaitingOutputBytesMax = 1u << 20;

// `reason` is UTF-8. The output is made UTF-8, and cut to kOutputBytesMax.
std::string with_output(std::string_view reason, std::string_view output);

struct ReasonAndOutput {
  std::string_view reason;
  std::string_view output;
};
ReasonAndOutput split_reason(std::string_view both);

}  // namespace kontiki::share
