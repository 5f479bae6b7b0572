// The rules of `kontiki acl` in the words of its command line, and as the protocol has them. Pure.
#pragma once

#include "commands/terminal/shared.h"
#include "kafka/messages/create_acls.h"
#include "kafka/messages/delete_acls.h"
#include "metadata/security/acl_words.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::commands {

using metadata::acl_operation_name;
using metadata::acl_operation_names;
using metadata::acl_resource_name;
using metadata::kAclAllow;
using metadata::kAclAny;
using metadata::kAclDeny;
using metadata::kAclLiteral;
using metadata::kAclPrefixed;

struct AclOptions {
  bool json = false;
  std::string user;
  std::vector<std::string> operations;
  std::vector<std::string> topics, groups, transactional_ids;
  bool cluster = false;
  std::optional<std::string> host = {};
  bool only_allow = false, only_deny = false;  // for a removal
};

// The rules that allow or deny what the options say. kUsage if there is none, or one that could never have an effect: people
// take for locked what a rule like that leaves open.
Outcome<std::vector<kafka::CreateAclsRequest::Creation>> acl_rules(const AclOptions& options,
                                                                   std::int8_t permission);

// All rules of the user that have one of the resources and operations, the host and the permission, where those are named.
std::vector<kafka::DeleteAclsRequest::Filter> acl_filters(const AclOptions& options);

}  // namespace kontiki::commands
