// closest_name: finds the name that a user probably meant.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace kontiki::cli {

// Returns the first of the names with the smallest edit distance, or nothing if all are far from `typed`.
std::optional<std::string> closest_name(std::string_view typed, std::span<const std::string> names);

}  // namespace kontiki::cli
