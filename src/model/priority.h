// Priority: the level of a job in a queue with queue.priorities. A value. See docs/design/queues.md.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

namespace kontiki {

// A smaller value goes first.
enum class Priority : std::uint8_t { kHighest, kHigh, kNormal, kLow, kLowest };  // never renumber

inline constexpr std::array kPriorities = {Priority::kHighest, Priority::kHigh, Priority::kNormal,
                                           Priority::kLow, Priority::kLowest};
inline constexpr std::array<std::string_view, kPriorities.size()> kPriorityNames = {
    "highest", "high", "normal", "low", "lowest"};
// For an error, after "must be".
inline constexpr std::string_view kPriorityForms = "highest, high, normal, low or lowest";
// Its value is the name of a level. The last one of a job counts.
inline constexpr std::string_view kPriorityHeader = "x-opt-priority";

constexpr std::size_t priority_number(Priority level) {
  return static_cast<std::size_t>(level);
}

inline std::string_view priority_name(Priority level) {
  return kPriorityNames.at(priority_number(level));
}

inline std::optional<Priority> parse_priority(std::string_view name) {
  for (const Priority level : kPriorities)
    if (priority_name(level) == name) return level;
  return std::nullopt;
}

// A job that is older than the rule, or that was redriven from another topic, may have any value in its header.
inline Priority priority_in_header(std::optional<std::string_view> value) {
  return value.and_then(parse_priority).value_or(Priority::kNormal);
}

}  // namespace kontiki
