// Requests about users and access rules. They block the command's thread.
#pragma once

#include "client/connection/client.h"
#include "client/terminal/shared.h"
#include "kafka/messages/create_acls.h"
#include "kafka/messages/describe_user_scram_credentials.h"

#include <string>
#include <vector>

namespace kontiki::client {

using ScramUser = kafka::DescribeUserScramCredentialsResponse::Result;
using AccessRule = kafka::CreateAclsRequest::Creation;

inline constexpr int kAccessChangeSeconds = 35;  // longer than a broker tries to get a majority to agree

// The users that the cluster stores. The users of a broker's --users file are not among them.
Outcome<std::vector<ScramUser>> list_users(Client& client);

struct AccessRules {
  std::vector<AccessRule> rules;
  std::string why_off;  // not empty if the brokers do not check rules
};
Outcome<AccessRules> list_rules(Client& client);
Outcome<void> create_rules(Client& client, std::vector<AccessRule> rules);

}  // namespace kontiki::client
