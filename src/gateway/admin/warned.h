// Adds a sentence of kafka_client/warnings.h to an answer.
#pragma once

#include "gateway/admin/handlers.h"
#include "kafka_client/warnings.h"

#include <string>

namespace kontiki::gateway {

inline json::object warned(json::object answer, const std::string& warning) {
  if (!warning.empty()) answer["warning"] = warning;
  return answer;
}

}  // namespace kontiki::gateway
