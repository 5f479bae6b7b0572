// Access rules as people write them, for `kontiki acl` and the HTTP API. Pure.
#pragma once

#include "metadata/security/acls.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::metadata {

// The protocol's numbers for a rule's pattern and permission.
inline constexpr std::int8_t kAclAny = 1, kAclLiteral = 3, kAclPrefixed = 4, kAclDeny = 2, kAclAllow = 3;

// "read", "topic"; the number where it has no name.
std::string acl_operation_name(std::int8_t number);
std::string acl_resource_name(std::int8_t number);
std::vector<std::string> acl_operation_names();
std::optional<AclOperation> acl_operation_named(std::string_view name);
std::optional<AclResource> acl_resource_named(std::string_view name);

// "User:bob", as Kafka's tools write it, is bob.
std::string without_user_prefix(std::string_view name);
std::string principal_of(std::string_view user);  // the reverse; "Group:ops" stays as it is

// Whether brokers ever ask for this right. A rule about any other has no effect.
bool applies(AclOperation operation, AclResource resource);
// "*", an IP address or a range of them, as brokers spell it. None for any other text.
std::optional<std::string> acl_host(const std::string& text);

// "orders-*" stands for all names that begin with "orders-". It removes that star, and returns whether there was one.
inline bool strip_prefix_star(std::string& name) {
  const bool is_prefix = name.size() > 1 && name.ends_with('*');
  if (is_prefix) name.pop_back();
  return is_prefix;
}

}  // namespace kontiki::metadata
