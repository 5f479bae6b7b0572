#include "client/requests/access.h"

#include "client/commands/acl_rules.h"
#include "client/connection/ask.h"
#include "client/connection/routes.h"
#include "kafka/messages/describe_acls.h"

#include <optional>

namespace kontiki::client {

Outcome<std::vector<ScramUser>> list_users(Client& client) {
  auto answer = ask(client, kafka::DescribeUserScramCredentialsRequest{std::nullopt}, 0, 5);
  if (!answer) return unexpected(unanswered(client, "cannot list the users: no broker answered"));
  if (answer->error_code != kafka::ErrorCode::kNone)
    return unexpected(refused("list the users", answer->error_code, answer->error_message));
  return std::move(answer->results);
}

Outcome<AccessRules> list_rules(Client& client) {
  const kafka::DescribeAclsRequest request{kAclAny,      std::nullopt, kAclAny, std::nullopt,
                                           std::nullopt, kAclAny,      kAclAny};
  const auto answer = ask(client, request, 2, 5);
  if (!answer) return unexpected(unanswered(client, "cannot list the rules: no broker answered"));
  if (answer->error_code == kafka::ErrorCode::kSecurityDisabled)
    return AccessRules{{}, answer->error_message.value_or("the brokers do not check access rules")};
  if (answer->error_code != kafka::ErrorCode::kNone)
    return unexpected(refused("list the rules", answer->error_code, answer->error_message));
  AccessRules all;
  for (const auto& resource : answer->resources)
    for (const auto& acl : resource.acls)
      all.rules.push_back({resource.resource_type, resource.resource_name, resource.pattern_type,
                           acl.principal, acl.host, acl.operation, acl.permission_type});
  return all;
}

Outcome<void> create_rules(Client& client, std::vector<AccessRule> rules) {
  const auto answer = ask(client, kafka::CreateAclsRequest{std::move(rules)}, 2, kAccessChangeSeconds);
  if (!answer)
    return unexpected(
        unanswered(client, "no broker answered; `kontiki acl list` shows which rules were added"));
  for (const auto& result : answer->results)
    if (result.error_code != kafka::ErrorCode::kNone)
      return unexpected(refused("add the rule", result.error_code, result.error_message));
  return {};
}

}  // namespace kontiki::client
