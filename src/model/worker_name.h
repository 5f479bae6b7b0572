// The name that an HTTP worker gives itself. It is the end of its takes' member ids, so the log has it with each lock.
// That needs level 9. Pure.
#pragma once

#include <string>
#include <string_view>

namespace kontiki {

inline constexpr std::string_view kWorkerNameForm = "1 to 40 of a-z, A-Z, 0-9, '.', '_', '-', ':' and '@'";
bool is_worker_name(std::string_view name);

// The member id of a take that asks for spare tries begins so (share/spare_try.h). Other ids go on with a hex digit.
inline constexpr std::string_view kSparedTakerPrefix = "http-s";

// A take that expects no results has this letter before the six digits that precede the second dash of its member id.
// Other ids have a hex digit there. See docs/design/results.md.
inline constexpr char kNoResultsMark = 'n';
bool expects_no_results(std::string_view member);

// It adds only letters, digits, '-' and '~', as a receipt needs. An empty name adds nothing.
std::string with_worker_name(std::string member, std::string_view name);
std::string worker_name_in(std::string_view member);  // empty: it has none

}  // namespace kontiki
