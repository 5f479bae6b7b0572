// The advice of a refusal names commands and topic settings, but a program has its library's calls. This rewords the
// advice for the library that the request's User-Agent names. Pure.
#pragma once

#include "gateway/cluster/imports.h"

#include <string_view>

namespace kontiki::gateway {

// Any other client gets the problem as it is.
Problem in_library_terms(Problem problem, std::string_view user_agent);

}  // namespace kontiki::gateway
