// Adds a sentence of remote/warnings.h to an answer.
#pragma once

#include "gateway/admin/handlers.h"
#include "remote/warnings.h"

#include <string>

namespace kontiki::gateway {

inline json::object warned(json::object answer, const std::string& warning) {
  if (!warning.empty()) answer["warning"] = warning;
  return answer;
}

}  // namespace kontiki::gateway
