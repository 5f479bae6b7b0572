// The words of a refusal by the ACLs, for brokers, commands and the HTTP API. Pure.
#pragma once

#include "metadata/security/acls.h"

#include <string>
#include <string_view>

namespace kontiki::metadata {

inline constexpr std::string_view kLacksPermission = "this user lacks the permission";  // begins the text

// Names the permission, and the command that grants it. The command has USER or NAME in place of a name that is empty,
// that cannot be pasted, or that `kontiki acl` would take for a pattern.
std::string missing_permission(std::string_view user, AclOperation operation, AclResource resource,
                               std::string_view name);
// The command that lets this user read all topics and groups, with USER as above.
std::string reader_grant(std::string_view user);

}  // namespace kontiki::metadata
