// The sender of a request, as a log line names it.
#pragma once

#include "broker/api/request.h"

#include <fmt/format.h>

#include <string>

namespace kontiki::broker {

inline std::string sender_of(const RequestContext& context) {
  if (context.user.empty()) return fmt::format("the client at {}", context.remote);
  return fmt::format("the user {:?} at {}", context.user, context.remote);
}

}  // namespace kontiki::broker
