// The line that names a job's error: "Class: message | further lines of the message". Pure.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace kontiki {

// A longer line has the gap in place of its middle.
inline constexpr std::size_t kErrorLineBytesMax = 200;
inline constexpr std::string_view kErrorLineGap = " [...] ";
inline constexpr std::string_view kBeforeErrorDetails = " | ";

// Returns "CardDeclined" for "CardDeclined: 5000". The result is empty if the line begins with no class.
std::string_view error_class(std::string_view line);

// Returns the innermost frame of a trace of Python, Node or Java. The result is empty if there is none.
std::string error_place(std::string_view trace);

}  // namespace kontiki
