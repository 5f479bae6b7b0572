// without_controls: keeps users' text from steering the terminal that shows it. Pure.
#pragma once

#include <string>
#include <string_view>

namespace kontiki::cli {

inline constexpr std::string_view kLinesAndTabs = "\n\t";

// Replaces each control character by '?', except those in `kept`. Terminals also obey U+0080 to U+009F, so those count.
std::string without_controls(std::string_view text, std::string_view kept = {});

}  // namespace kontiki::cli
