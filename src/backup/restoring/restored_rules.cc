#include "backup/restoring/restored_rules.h"

#include "backup/files/backup_reader.h"
#include "cli/notice.h"
#include "metadata/security/acl_words.h"

#include <fmt/format.h>

#include <string>
#include <utility>

namespace kontiki::backup {
namespace {

bool denies_on_topic(const kafka_client::AccessRule& rule, const std::string& topic) {
  if (rule.permission_type != metadata::kAclDeny ||
      rule.resource_type != std::to_underlying(metadata::AclResource::kTopic))
    return false;
  if (rule.resource_pattern_type == metadata::kAclPrefixed) return topic.starts_with(rule.resource_name);
  return rule.resource_name == topic || rule.resource_name == metadata::kAnyName;
}

unexpected<Failure> without_rules_failure(const Failure& cause, std::string_view what) {
  if (cause.code == ExitCode::kUnreachable) return failed(cause.code, cause.message);
  return failed(ExitCode::kRefused,
                fmt::format("{}, so nothing was restored: {}; or add --without-rules to do without them",
                            what, cause.message));
}

}  // namespace

Outcome<void> check_rules_fit(Session& session, const Manifest& manifest) {
  if (manifest.rules.empty()) return {};
  const std::string saved = "the backup has " + count_of(manifest.rules.size(), "ACL");
  const auto present = session.run(kafka_client::list_rules(session.client()), "list the rules");
  if (!present) return without_rules_failure(present.error(), saved + " that this user cannot add");
  // With --acls prepare, the brokers list their rules and give a reason too.
  if (present->why_off.empty() || !present->rules.empty()) return {};
  return without_rules_failure(
      {ExitCode::kRefused, "start each broker with `--users FILE --acls true`, and run the restore again"},
      saved + " that these brokers would not apply");
}

Outcome<void> deny_copies_like_originals(Io& io, Session& session, RestorePlan& plan,
                                         const std::vector<kafka_client::AccessRule>& saved_rules,
                                         bool is_dry_run) {
  const auto present = session.wait(kafka_client::list_rules(session.client()), "list the rules");
  if (!present && present.error().code != coro::Code::kForbidden)
    return unexpected(session.failure(present.error(), "list the rules"));
  std::vector<kafka_client::AccessRule> added;
  for (const SavedTopic& copy : plan.manifest.topics) {
    const std::string original = plan.reader.renaming().saved_topic(copy.name);
    for (const kafka_client::AccessRule& rule : present ? present->rules : saved_rules) {
      if (!denies_on_topic(rule, original) || denies_on_topic(rule, copy.name)) continue;
      added.push_back(rule);
      added.back().resource_name = copy.name;
      added.back().resource_pattern_type = metadata::kAclLiteral;
    }
  }
  if (added.empty()) return {};
  plan.rules_of_copies = added.size();
  if (!is_dry_run)
    if (const auto made = session.run(kafka_client::create_rules(session.client(), added), "add the rule");
        !made)
      return without_rules_failure(made.error(),
                                   "the copy cannot get the ACLs that deny access to its original");
  cli::print_notice(io.err, "kontiki: the copy {} {} to deny what its original denies\n",
                    is_dry_run ? "would get" : "gets", count_of(added.size(), "ACL"));
  return {};
}

}  // namespace kontiki::backup
