#include "broker/admin/acl_filter.h"

#include "metadata/security/address_range.h"

#include <fmt/format.h>

#include <string>
#include <string_view>
#include <utility>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using metadata::Acl;

// Of the protocol, beside those in metadata/security/acls.h.
constexpr std::int8_t kAny = 1;
constexpr std::int8_t kMatch = 2;  // whatever concerns the resource of this name
constexpr std::int8_t kLiteral = 3;
constexpr std::int8_t kPrefixed = 4;
constexpr std::int8_t kDeny = 2;
constexpr std::int8_t kAllow = 3;

bool matches(const std::optional<std::string>& wanted, const std::string& text) {
  return !wanted || *wanted == text;
}
template <class Enum>
bool matches(std::int8_t wanted, Enum value) {
  return wanted == kAny || wanted == static_cast<std::int8_t>(value);
}

bool name_matches(const kafka::DeleteAclsRequest::Filter& filter, const Acl& acl) {
  if (filter.pattern_type_filter == kMatch && filter.resource_name_filter) {
    const std::string& name = *filter.resource_name_filter;
    return acl.is_prefix ? name.starts_with(acl.name) : acl.name == name || acl.name == metadata::kAnyName;
  }
  return (filter.pattern_type_filter == kMatch ||
          matches(filter.pattern_type_filter, pattern_type_of(acl))) &&
         matches(filter.resource_name_filter, acl.name);
}

bool matches(const kafka::DeleteAclsRequest::Filter& filter, const Acl& acl) {
  return matches(filter.resource_type_filter, acl.resource) && name_matches(filter, acl) &&
         matches(filter.principal_filter, acl.principal) && matches(filter.host_filter, acl.host) &&
         matches(filter.operation, acl.operation) && matches(filter.permission_type, permission_type_of(acl));
}

}  // namespace

AdminResult<Acl> acl_of(const kafka::CreateAclsRequest::Creation& creation) {
  using metadata::AclOperation;
  using metadata::AclResource;
  const auto wrong = [](std::string message) {
    return refused(ErrorCode::kInvalidRequest, std::move(message));
  };
  const auto resource = static_cast<AclResource>(creation.resource_type);
  if (resource < AclResource::kTopic || resource > AclResource::kTransactionalId)
    return wrong("The resource of a rule must be a topic, a group, the cluster or a transactional id.");
  if (resource == AclResource::kCluster && creation.resource_name != metadata::kClusterName)
    return wrong(fmt::format("The name of the cluster is {}.", metadata::kClusterName));
  if (creation.resource_pattern_type != kLiteral && creation.resource_pattern_type != kPrefixed)
    return wrong("The pattern type of a rule must be literal or prefixed.");
  const std::string& principal = creation.principal;
  const bool is_group = principal.starts_with(metadata::kGroupPrefix);
  const std::string named = principal.substr(principal.find(':') + 1);
  if (named.empty() ||
      (is_group ? named == metadata::kAnyName : !principal.starts_with(metadata::kUserPrefix)))
    return wrong(
        "The principal of a rule must be one user, as in User:alice, or all users, as in User:*, or one group, as in Group:ops.");
  // The name of a certificate's user may begin with a star.
  if (is_group ? named.contains('*') : named != metadata::kAnyName && named.ends_with('*'))
    return wrong(fmt::format("A star in the principal {} is no wildcard. Make a rule for each {}.", principal,
                             is_group ? "group" : "user, or for a group"));
  if (creation.host != metadata::kAnyName && creation.host.contains('*'))
    return wrong(
        "A star in the host of a rule is no wildcard. Name a range of addresses, as in 10.1.0.0/16.");
  if (resource == AclResource::kTopic && creation.resource_name.contains('*') &&
      creation.resource_name != metadata::kAnyName)
    return wrong("No topic has a star in its name. For names with a common beginning, make a prefixed rule.");
  if (creation.host.contains('/') && !metadata::AddressRange::parse(creation.host))
    return wrong("A range of addresses must be its first address and a prefix length, as in 10.1.0.0/16.");
  const auto operation = static_cast<AclOperation>(creation.operation);
  if (operation < AclOperation::kAll || operation > AclOperation::kIdempotentWrite)
    return wrong("The operation is unknown.");
  if (creation.permission_type != kDeny && creation.permission_type != kAllow)
    return wrong("A rule allows or denies.");
  return Acl{.principal = creation.principal,
             .resource = resource,
             .name = creation.resource_name,
             .is_prefix = creation.resource_pattern_type == kPrefixed,
             .host = creation.host,
             .operation = operation,
             .allows = creation.permission_type == kAllow};
}

std::vector<Acl> find_acls(const metadata::Acls& acls, const kafka::DeleteAclsRequest::Filter& filter) {
  std::vector<Acl> found;
  acls.for_each([&](const Acl& acl) {
    if (matches(filter, acl)) found.push_back(acl);
  });
  return found;
}

}  // namespace kontiki::broker
