// Tells a rule that denies from the lack of a rule that allows. Pure.
#pragma once

#include <cstdint>
#include <string_view>

namespace kontiki::metadata {

class Acls;
struct AclClient;
enum class AclOperation : std::int8_t;
enum class AclResource : std::int8_t;

bool is_denied(const Acls& acls, const AclClient& client, AclOperation operation, AclResource resource,
               std::string_view name);

}  // namespace kontiki::metadata
