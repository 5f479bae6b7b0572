// What `kontiki recover` prints of a plan: sentences for people, or one JSON object.
#pragma once

#include "recovery/recovery.h"

#include <string>

namespace kontiki::server {

std::string plan_as_text(const recovery::Recovery& recovery);
std::string plan_as_json(const recovery::Recovery& recovery, bool is_applied);

}  // namespace kontiki::server
