// Tells a rule that denies from the lack of a rule that allows. Pure.
#pragma once

#include "metadata/security/acls.h"

#include <string_view>

namespace kontiki::metadata {

bool is_denied(const Acls& acls, const AclClient& client, AclOperation operation, AclResource resource,
               std::string_view name);

}  // namespace kontiki::metadata
