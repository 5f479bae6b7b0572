// The environment variables with our prefix that name no setting of the broker, and are no mistake. Pure functions.
#pragma once

#include <string_view>

namespace kontiki::server {

// Our commands, libraries or tests use the variable, or Kubernetes sets it for a Service whose name begins with kontiki.
bool is_variable_of_others(std::string_view name, std::string_view value);

}  // namespace kontiki::server
