#include "backup/saving/hidden_topics.h"

#include "backup/contents/queue_parts.h"
#include "kafka/messages/describe_acls.h"
#include "kafka_client/mirrors/copied_state.h"
#include "metadata/names.h"
#include "metadata/security/acl_words.h"

#include <fmt/format.h>

#include <optional>
#include <set>
#include <string>
#include <utility>

namespace kontiki::backup {
namespace {

bool may_hide_a_topic(const kafka_client::AccessRule& rule) {
  using metadata::AclOperation;
  return rule.permission_type == metadata::kAclDeny &&
         rule.resource_type == std::to_underlying(metadata::AclResource::kTopic) &&
         (rule.operation == std::to_underlying(AclOperation::kAll) ||
          rule.operation == std::to_underlying(AclOperation::kDescribe));
}

void add_lack_of_topics(Manifest& manifest, const std::string& advice) {
  manifest.lacks.push_back(
      {"permission", "",
       fmt::format(
           "this user may not describe every topic, and the backup lacks those that it cannot see; {}, "
           "or choose topics with --topic",
           advice)});
}

// Kontiki shows such a rule only to a user who may change the rules. Its answer to others has a message instead.
Outcome<bool> hides_denying_rules(Session& session) {
  constexpr std::int8_t kAnyValue = metadata::kAclAny;
  const kafka::DescribeAclsRequest request{std::to_underlying(metadata::AclResource::kTopic),
                                           std::nullopt,
                                           kAnyValue,
                                           std::nullopt,
                                           std::nullopt,
                                           kAnyValue,
                                           metadata::kAclDeny};
  const auto response = session.run(session.client().ask_any(request), "list the rules");
  if (!response) return unexpected(response.error());
  return response->error_code == kafka::ErrorCode::kNone && !response->error_message.value_or("").empty();
}

}  // namespace

// Only the brokers know which rules apply to this user. So they are asked for a name that only a rule for all topics
// allows, and for the name in each rule that denies.
Outcome<void> note_hidden_topics(Session& session, Manifest& manifest) {
  const std::string any_topic = "kontiki-permission-probe";
  std::set<std::string> names{any_topic};
  for (const kafka_client::AccessRule& rule : manifest.rules)
    if (may_hide_a_topic(rule) && metadata::is_valid_topic_name(rule.resource_name) &&
        !kafka_client::is_internal_at_any_cluster(rule.resource_name))
      names.insert(rule.resource_name);
  for (const std::string& name : names) {
    const auto is_hidden = is_hidden_topic(session, name);
    if (!is_hidden) return unexpected(is_hidden.error());
    if (!*is_hidden) continue;
    const std::string advice = name == any_topic
                                   ? std::string("allow it `read,describe-configs --topic '*'`")
                                   : fmt::format("see the rules for '{}' in `kontiki acl list`", name);
    add_lack_of_topics(manifest, advice);
    return {};
  }
  const auto is_denied = hides_denying_rules(session);
  if (!is_denied) return unexpected(is_denied.error());
  if (*is_denied) add_lack_of_topics(manifest, "let an administrator remove the rules that deny it a topic");
  return {};
}

}  // namespace kontiki::backup
