#include "metadata/security/acl_words.h"

#include "metadata/security/address_range.h"

#include <algorithm>
#include <array>

namespace kontiki::metadata {
namespace {

template <class Enum>
struct Named {
  std::string_view name;
  Enum value;
};
constexpr std::array kOperations{
    Named{"all", AclOperation::kAll},
    Named{"read", AclOperation::kRead},
    Named{"write", AclOperation::kWrite},
    Named{"create", AclOperation::kCreate},
    Named{"delete", AclOperation::kDelete},
    Named{"alter", AclOperation::kAlter},
    Named{"describe", AclOperation::kDescribe},
    Named{"cluster-action", AclOperation::kClusterAction},
    Named{"describe-configs", AclOperation::kDescribeConfigs},
    Named{"alter-configs", AclOperation::kAlterConfigs},
    Named{"idempotent-write", AclOperation::kIdempotentWrite},
};
constexpr std::array kResources{
    Named{"topic", AclResource::kTopic},
    Named{"group", AclResource::kGroup},
    Named{"cluster", AclResource::kCluster},
    Named{"transactional-id", AclResource::kTransactionalId},
};

template <class Names>
std::string name_of(const Names& names, std::int8_t number) {
  for (const auto& one : names)
    if (static_cast<std::int8_t>(one.value) == number) return std::string(one.name);
  return std::to_string(number);
}

template <class Enum, std::size_t kCount>
std::optional<Enum> value_of(const std::array<Named<Enum>, kCount>& names, std::string_view name) {
  for (const auto& one : names)
    if (one.name == name) return one.value;
  return std::nullopt;
}

// A group, or a user whose name looks like one.
bool needs_its_prefix(std::string_view principal) {
  return principal.substr(principal.starts_with(kUserPrefix) ? kUserPrefix.size() : 0)
      .starts_with(kGroupPrefix);
}

}  // namespace

std::string acl_operation_name(std::int8_t number) {
  return name_of(kOperations, number);
}

std::string acl_resource_name(std::int8_t number) {
  return name_of(kResources, number);
}

std::vector<std::string> acl_operation_names() {
  std::vector<std::string> names;
  for (const auto& [name, value] : kOperations) names.emplace_back(name);
  return names;
}

std::optional<AclOperation> acl_operation_named(std::string_view name) {
  return value_of(kOperations, name);
}

std::optional<AclResource> acl_resource_named(std::string_view name) {
  return value_of(kResources, name);
}

std::string without_user_prefix(std::string_view name) {
  if (!name.starts_with(kUserPrefix) || needs_its_prefix(name)) return std::string(name);
  return std::string(name.substr(kUserPrefix.size()));
}

std::string principal_of(std::string_view user) {
  return std::string(needs_its_prefix(user) ? "" : kUserPrefix).append(user);
}

bool applies(AclOperation operation, AclResource resource) {
  using enum AclOperation;
  const auto is_one_of = [&](std::initializer_list<AclOperation> all) {
    return std::ranges::count(all, operation) > 0;
  };
  switch (resource) {
    case AclResource::kTopic:
      return !is_one_of({kClusterAction, kIdempotentWrite});
    case AclResource::kGroup:
      return is_one_of({kAll, kRead, kDescribe, kDelete, kDescribeConfigs, kAlterConfigs});
    case AclResource::kCluster:
      return !is_one_of({kRead, kWrite, kDelete});
    case AclResource::kTransactionalId:
      return is_one_of({kAll, kWrite, kDescribe});
  }
  return false;
}

std::optional<std::string> acl_host(const std::string& text) {
  if (text == kAnyName) return text;
  const auto range = AddressRange::parse(text);
  return range ? std::optional(range->text()) : std::nullopt;
}

}  // namespace kontiki::metadata
