// The headers by which a job chooses its unique id, its tries, its timeout and its back-off. Pure.
#pragma once

#include <charconv>
#include <cstdint>
#include <optional>
#include <string_view>

namespace kontiki {

// A queue with queue.unique.ms or queue.unique.until stores one job for each value of this header.
inline constexpr std::string_view kUniqueIdHeader = "x-opt-unique-id";

// A queue grants more tries than its own, up to kOwnTriesMax. Workers obey a lower number, and the other two headers.
inline constexpr std::string_view kTriesHeader = "kontiki-tries";
inline constexpr std::string_view kTimeoutHeader = "kontiki-timeout-ms";
inline constexpr std::string_view kBackoffHeader = "kontiki-backoff-ms";
inline constexpr std::int64_t kOwnTriesMax = 1'000;

// The value of one of these three headers has 1 to 15 digits. Any other value asks for nothing.
inline std::optional<std::int64_t> own_limit_in(std::string_view text) {
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (text.size() > 15 || error != std::errc{} || end != text.data() + text.size()) return std::nullopt;
  return static_cast<std::int64_t>(number);
}

// The last header of that name counts. `headers` has pairs of a name and an optional value.
std::optional<std::int64_t> own_limit_among(const auto& headers, std::string_view wanted) {
  std::optional<std::int64_t> last;
  for (const auto& [name, value] : headers)
    if (name == wanted) last = own_limit_in(value.value_or(""));
  return last;
}

}  // namespace kontiki
