// The name that an HTTP worker gives itself. The log has it with each lock. Pure.
#pragma once

#include <string_view>

namespace kontiki {

inline constexpr std::string_view kWorkerNameForm = "1 to 40 of a-z, A-Z, 0-9, '.', '_', '-', ':' and '@'";
bool is_worker_name(std::string_view name);

}  // namespace kontiki
