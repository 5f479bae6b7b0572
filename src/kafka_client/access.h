// The users and the access rules of a cluster. Arguments outlive the Tasks.
#pragma once

#include "kafka/messages/create_acls.h"
#include "kafka/messages/delete_acls.h"
#include "kafka/messages/describe_user_scram_credentials.h"
#include "kafka_client/client.h"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::kafka_client {

using ScramUser = kafka::DescribeUserScramCredentialsResponse::Result;
using AccessRule = kafka::CreateAclsRequest::Creation;
using RuleFilter = kafka::DeleteAclsRequest::Filter;

// The users that the cluster stores, or the one of this name. The users of a broker's --users file are not among them.
Task<std::vector<ScramUser>> list_users(Client& client, std::optional<std::string> name = std::nullopt);
std::vector<std::string> mechanisms_of(const ScramUser& user);
// Adds the user if it is new.
Task<> store_password(Client& client, const std::string& user, std::string_view password);
Task<> delete_user(Client& client, const ScramUser& user);

struct AccessRules {
  std::vector<AccessRule> rules = {};
  std::string why_off = {};  // not empty if the brokers do not check rules
};
Task<AccessRules> list_rules(Client& client);
Task<> create_rules(Client& client, const std::vector<AccessRule>& rules);
// Returns the rules that matched.
Task<std::vector<AccessRule>> delete_rules(Client& client, const std::vector<RuleFilter>& filters);

}  // namespace kontiki::kafka_client
