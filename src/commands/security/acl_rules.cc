#include "commands/security/acl_rules.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <optional>
#include <string_view>

namespace kontiki::commands {
namespace {

using metadata::AclOperation;
using metadata::AclResource;
using metadata::applies;

struct Resource {
  std::int8_t type = 0;
  std::string name;
  std::int8_t pattern = kAclLiteral;
};

std::vector<Resource> resources_of(const AclOptions& options) {
  std::vector<Resource> all;
  const auto add = [&](AclResource type, const std::vector<std::string>& names) {
    for (std::string name : names) {
      const bool is_prefix = metadata::strip_prefix_star(name);
      all.push_back({static_cast<std::int8_t>(type), name, is_prefix ? kAclPrefixed : kAclLiteral});
    }
  };
  add(AclResource::kTopic, options.topics);
  add(AclResource::kGroup, options.groups);
  add(AclResource::kTransactionalId, options.transactional_ids);
  if (options.cluster) add(AclResource::kCluster, {std::string(metadata::kClusterName)});
  return all;
}

AclOperation operation_of(const std::string& name) {
  return *metadata::acl_operation_named(name);
}

// Rules are compared with the address that a client comes from: as the brokers spell it.
Outcome<std::string> host_of(const std::string& text) {
  if (auto host = metadata::acl_host(text)) return std::move(*host);
  return unexpected(Failure{
      ExitCode::kUsage,
      fmt::format(
          "--host must be one IP address or a range such as 10.1.0.0/16, not '{}': brokers compare it "
          "with the client's address",
          text)});
}

bool can_be_a_topic(std::string_view name) {
  return std::ranges::all_of(name, [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' ||
           c == '_' || c == '-';
  });
}

Outcome<void> check(const AclOptions& options, const std::vector<Resource>& resources) {
  const auto wrong = [](std::string message) {
    return unexpected(Failure{ExitCode::kUsage, std::move(message)});
  };
  if (resources.empty())
    return wrong("the rule needs a resource: --topic, --group, --transactional-id or --cluster");
  bool has_effect = false;
  for (const Resource& resource : resources) {
    const auto type = static_cast<AclResource>(resource.type);
    if (type == AclResource::kTopic && resource.name != metadata::kAnyName && !can_be_a_topic(resource.name))
      return wrong(fmt::format("no topic can have the name '{}'; a * is allowed only at the end of a name",
                               resource.name));
    for (const std::string& name : options.operations) has_effect |= applies(operation_of(name), type);
  }
  if (has_effect) return {};
  return wrong(fmt::format("brokers never check whether a user may {} a {}, so the rule would have no effect",
                           fmt::join(options.operations, " or "), acl_resource_name(resources.front().type)));
}

}  // namespace

Outcome<std::vector<kafka::CreateAclsRequest::Creation>> acl_rules(const AclOptions& options,
                                                                   std::int8_t permission) {
  const auto resources = resources_of(options);
  if (const auto checked = check(options, resources); !checked) return unexpected(checked.error());
  const auto host = host_of(options.host.value_or(std::string(metadata::kAnyName)));
  if (!host) return unexpected(host.error());
  std::vector<kafka::CreateAclsRequest::Creation> rules;
  for (const Resource& resource : resources)
    for (const std::string& name : options.operations)
      rules.push_back({resource.type, resource.name, resource.pattern, metadata::principal_of(options.user),
                       *host, static_cast<std::int8_t>(operation_of(name)), permission});
  return rules;
}

std::vector<kafka::DeleteAclsRequest::Filter> acl_filters(const AclOptions& options) {
  auto resources = resources_of(options);
  if (resources.empty()) resources.push_back({kAclAny, "", kAclAny});
  std::vector<std::int8_t> operations;
  for (const std::string& name : options.operations)
    operations.push_back(static_cast<std::int8_t>(operation_of(name)));
  if (operations.empty()) operations.push_back(kAclAny);
  // Kafka's tools store a host as it was written.
  std::vector<std::optional<std::string>> hosts{options.host};
  if (const auto spelled = options.host.and_then(metadata::acl_host); spelled && spelled != options.host)
    hosts.push_back(spelled);
  const std::int8_t permission = options.only_allow ? kAclAllow : options.only_deny ? kAclDeny : kAclAny;
  std::vector<kafka::DeleteAclsRequest::Filter> filters;
  // The second is what "User:bob" was taken for before it meant bob.
  for (const std::string& principal : {metadata::principal_of(options.user), "User:User:" + options.user})
    for (const Resource& resource : resources)
      for (const std::int8_t operation : operations)
        for (const auto& host : hosts)
          filters.push_back(
              {.resource_type_filter = resource.type,
               .resource_name_filter = resource.type == kAclAny ? std::nullopt : std::optional(resource.name),
               .pattern_type_filter = resource.pattern,
               .principal_filter = principal,
               .host_filter = host,
               .operation = operation,
               .permission_type = permission});
  return filters;
}

}  // namespace kontiki::commands
