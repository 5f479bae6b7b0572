// Suggestions for mistyped names.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace kontiki::cli {

// Returns " (did you mean 'topic'?)" for the known word that is nearest to `typed`, or "" if none is near.
std::string did_you_mean(std::string_view typed, const std::vector<std::string>& known);

}  // namespace kontiki::cli
