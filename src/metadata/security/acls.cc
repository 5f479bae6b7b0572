#include "metadata/security/acls.h"

#include "metadata/security/address_range.h"

#include <algorithm>
#include <iterator>
#include <vector>

namespace kontiki::metadata {
namespace {

bool covers_host(const Acl& acl, std::string_view host) {
  const bool may_be_mapped = acl.host.contains(':') && !host.contains(':');  // ::ffff:a.b.c.d
  if (!acl.host.contains('/') && !may_be_mapped) return acl.host == kAnyName || acl.host == host;
  const auto range = AddressRange::parse(acl.host);
  const auto address = AddressRange::parse(host.substr(0, host.find('%')));  // without the zone of IPv6
  return range && address && range->contains(*address);
}

bool covers(const Acl& acl, AclResource resource, std::string_view name) {
  if (acl.resource != resource) return false;
  if (acl.is_prefix) return name.starts_with(acl.name);
  return acl.name == kAnyName || acl.name == name;
}

// Who may change something, or read from it, may also look at it.
bool implies(AclOperation allowed, AclOperation wanted) {
  using enum AclOperation;
  if (allowed == wanted || allowed == kAll) return true;
  if (wanted == kDescribe)
    return allowed == kRead || allowed == kWrite || allowed == kDelete || allowed == kAlter;
  return wanted == kDescribeConfigs && allowed == kAlterConfigs;
}

bool denies_operation(const Acl& acl, AclOperation operation) {
  return !acl.allows && (acl.operation == operation || acl.operation == AclOperation::kAll);
}

}  // namespace

bool is_denied(const Acls& acls, const AclClient& client, AclOperation operation, AclResource resource,
               std::string_view name) {
  bool has_rule = false;
  acls.for_each([&](const Acl& acl) {
    has_rule |= denies_operation(acl, operation) && covers(acl, resource, name) &&
                std::ranges::contains(client.principals, acl.principal) && covers_host(acl, client.host);
  });
  return has_rule;
}

AclClient::AclClient(std::string_view user, std::string_view its_host, const std::vector<std::string>& groups)
    : host(its_host) {
  for (const std::string_view name : {user, kAnyName})
    principals.push_back(std::string(kUserPrefix).append(name));
  for (const std::string& group : groups) principals.push_back(std::string(kGroupPrefix).append(group));
}

bool Acls::add(const Acl& acl) {
  if (!by_principal_[acl.principal].insert(acl).second) return false;
  ++size_;
  ++names_[{acl.resource, acl.is_prefix}][acl.name];
  return true;
}

bool Acls::remove(const Acl& acl) {
  const auto of = by_principal_.find(acl.principal);
  if (of == by_principal_.end() || of->second.erase(acl) == 0) return false;
  if (of->second.empty()) by_principal_.erase(of);
  --size_;
  auto& names = names_.at({acl.resource, acl.is_prefix});
  if (--names.at(acl.name) == 0) names.erase(acl.name);
  if (names.empty()) names_.erase({acl.resource, acl.is_prefix});
  return true;
}

bool Acls::has(const Acl& acl) const {
  return of(acl.principal).contains(acl);
}

const std::set<Acl>& Acls::of(std::string_view principal) const {
  static const std::set<Acl> kNone;
  const auto found = by_principal_.find(principal);
  return found == by_principal_.end() ? kNone : found->second;
}

bool Acls::allow(const AclClient& client, AclOperation operation, AclResource resource,
                 std::string_view name) const {
  bool is_allowed = false;
  for (const std::string& principal : client.principals)
    for (const Acl& acl : of(principal)) {
      if (!covers(acl, resource, name) || !covers_host(acl, client.host)) continue;
      const bool denies = denies_operation(acl, operation);
      if (denies) return false;
      is_allowed |= acl.allows && implies(acl.operation, operation);
    }
  return is_allowed;
}

bool Acls::allow_any(const AclClient& client, AclOperation operation, AclResource resource) const {
  std::vector<const Acl*> allowed, denied;
  for (const std::string& principal : client.principals)
    for (const Acl& acl : of(principal)) {
      if (acl.resource != resource || !covers_host(acl, client.host)) continue;
      if (acl.allows && implies(acl.operation, operation)) allowed.push_back(&acl);
      if (!acl.allows && (acl.operation == operation || acl.operation == AclOperation::kAll))
        denied.push_back(&acl);
    }
  // Some name is left of those that a rule allows, unless one that denies covers them all.
  return std::ranges::any_of(allowed, [&](const Acl* acl) {
    return std::ranges::none_of(denied, [&](const Acl* other) {
      if (!other->is_prefix && other->name == kAnyName) return true;
      if (other->is_prefix) return acl->name != kAnyName && acl->name.starts_with(other->name);
      return !acl->is_prefix && acl->name == other->name;
    });
  });
}

bool Acls::mention(AclResource resource, std::string_view name) const {
  const auto literal = names_.find({resource, false});
  if (literal != names_.end() && (literal->second.contains(name) || literal->second.contains(kAnyName)))
    return true;
  const auto prefixes = names_.find({resource, true});
  if (prefixes == names_.end()) return false;
  // A prefix of the name is also one of the last entry that sorts before the name.
  while (true) {
    const auto behind = prefixes->second.upper_bound(name);
    if (behind == prefixes->second.begin()) return false;
    const std::string& before = std::prev(behind)->first;
    if (name.starts_with(before)) return true;
    name = std::string_view(name.begin(), std::ranges::mismatch(name, before).in1);
  }
}

}  // namespace kontiki::metadata
