// A library needs brokers of its own version or newer, and names its version in each query. Pure.
// See docs/design/libraries.md.
#pragma once

#include "gateway/cluster/imports.h"

#include <string_view>

namespace kontiki::gateway {

inline constexpr std::string_view kLibraryParameter = "library";

// Only the first two numbers of each version count.
Outcome<> check_library_version(std::string_view library, std::string_view broker);

}  // namespace kontiki::gateway
