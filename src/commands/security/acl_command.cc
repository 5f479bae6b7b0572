// `kontiki acl`: the access rules of users (kontiki server --acls true).
#include "cli/notice.h"
#include "commands/common/client_commands.h"
#include "commands/common/common_flags.h"
#include "commands/security/acl_rules.h"
#include "commands/terminal/shared.h"
#include "kafka_client/access.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cstdint>
#include <cstring>
#include <string>
#include <vector>

namespace kontiki::commands {
namespace {

int add_rules(Io& io, const AclOptions& options, std::int8_t permission) {
  const auto rules = acl_rules(options, permission);
  if (!rules) return fail(io, rules.error());
  if (const std::size_t length = metadata::kGroupPrefix.size();
      !options.user.starts_with(metadata::kGroupPrefix) &&
      ::strncasecmp(options.user.c_str(), std::string(metadata::kGroupPrefix).c_str(), length) == 0)
    cli::print_notice(io.err, "kontiki: '{}' names a user, not a group; for the group, write {}{}\n",
                      printable(options.user), metadata::kGroupPrefix,
                      printable(options.user.substr(length)));
  return run_in_session(io, [&](Session& session) {
    auto created = session.run(kafka_client::create_rules(session.client(), *rules), "add the rule",
                               "`kontiki acl list` shows which rules were added");
    if (created) fmt::print(io.out, "{} for {}\n", count_of(rules->size(), "rule"), printable(options.user));
    return created;
  });
}

std::string resource_name_of(const kafka_client::AccessRule& rule) {
  return rule.resource_name + (rule.resource_pattern_type == kAclPrefixed ? "*" : "");
}

Table rule_table(const std::vector<kafka_client::AccessRule>& rules) {
  Table table({"user", "may", "what", "from"});
  for (const kafka_client::AccessRule& rule : rules)
    table.add({metadata::without_user_prefix(rule.principal),
               (rule.permission_type == kAclAllow ? "" : "not ") + acl_operation_name(rule.operation),
               acl_resource_name(rule.resource_type) + " " + resource_name_of(rule), rule.host});
  return table;
}

Outcome<void> remove_rules(Io& io, Session& session, const AclOptions& options) {
  if (auto confirmed = confirm(io, "remove rules of " + options.user); !confirmed) return confirmed;
  const auto filters = acl_filters(options);
  const auto removed = session.run(kafka_client::delete_rules(session.client(), filters), "remove the rule",
                                   "`kontiki acl list` shows which rules are left");
  if (!removed) return unexpected(removed.error());
  if (removed->empty())
    return failed(ExitCode::kNotFound,
                  fmt::format("there is no such rule for {}; see `kontiki acl list`", options.user));
  fmt::print(io.out, "removed {} of {}\n", count_of(removed->size(), "rule"), printable(options.user));
  rule_table(*removed).print(io.out);
  return {};
}

Outcome<void> print_rules(Io& io, Session& session, const AclOptions& options) {
  const auto listed = session.run(kafka_client::list_rules(session.client()), "list the rules");
  if (!listed) return unexpected(listed.error());
  if (!listed->why_off.empty()) cli::print_notice(io.err, "kontiki: {}\n", listed->why_off);
  json::array rules;
  for (const kafka_client::AccessRule& rule : listed->rules)
    rules.push_back({{"user", metadata::without_user_prefix(rule.principal)},
                     {"allows", rule.permission_type == kAclAllow},
                     {"operation", acl_operation_name(rule.operation)},
                     {"resource", acl_resource_name(rule.resource_type)},
                     {"name", resource_name_of(rule)},
                     {"host", rule.host}});
  if (options.json)
    print_json(io.out, rules);
  else
    rule_table(listed->rules).print(io.out);
  return {};
}

Syntax::Take take_rule_host(AclOptions& options) {
  return [&options](const std::string& host) -> Syntax::Taken {
    options.host = host;
    return {};
  };
}

// Returns the argument for the operations.
cli::Flag add_rule_flags(Syntax command, AclOptions& options) {
  add_user_argument(command, options.user,
                    "name of the user, Group:NAME for a group of a token, or '*' for everybody");
  command.texts("--topic TOPIC", options.topics, "a topic, a prefix such as 'orders-*', or '*' for all")
      .greedy();
  command.texts("--group GROUP", options.groups, "a group, a prefix, or '*'").greedy();
  command.texts("--transactional-id ID", options.transactional_ids, "a transactional id, a prefix, or '*'")
      .greedy();
  command.boolean("--cluster", options.cluster, "the cluster as a whole");
  const std::vector<std::string> names = acl_operation_names();
  return command.texts("OPERATIONS", options.operations, fmt::format("{}", fmt::join(names, ", ")))
      .comma_separated()
      .one_of(names);
}

void add_rule_command(Syntax command, int (*run)(Io&, const AclOptions&)) {
  auto& options = runs_on_cluster(command, run);
  add_rule_flags(command, options).required();
  command.on_value("--host ADDRESS", take_rule_host(options),
                   "apply the rule only to clients at this IP address, or in a range such as 10.1.0.0/16");
}

}  // namespace

void add_acl_commands(Syntax kontiki) {
  const Syntax acl =
      kontiki.family("acl", "Manage the access rules of users (needs kontiki server --acls true)");
  add_rule_command(acl.command("allow", "Allow a user some operations",
                               "kontiki acl allow alice read --topic orders --group readers"),
                   [](Io& io, const AclOptions& options) { return add_rules(io, options, kAclAllow); });
  add_rule_command(acl.command("deny", "Deny a user some operations, even if another rule allows them",
                               "kontiki acl deny bob write,delete --topic 'orders-*'"),
                   [](Io& io, const AclOptions& options) { return add_rules(io, options, kAclDeny); });
  const Syntax remove =
      acl.command("remove", "Remove all rules of a user, or those for some operations and resources",
                  "kontiki acl remove bob --topic orders\n"
                  "kontiki acl remove bob write --allow --host 10.1.0.0/16");
  AclOptions& removal = runs_connected(remove, remove_rules);
  add_rule_flags(remove, removal);
  remove.on_value("--host ADDRESS", take_rule_host(removal),
                  "only the rules with exactly this address, this range, or '*'");
  const auto allow = remove.boolean("--allow", removal.only_allow, "only the rules that allow");
  remove.boolean("--deny", removal.only_deny, "only the rules that deny").excludes(allow);
  add_yes_flag(remove);
  const Syntax list = acl.command("list", "List all rules", "kontiki acl list");
  list.json(runs_connected(list, print_rules).json);
}

}  // namespace kontiki::commands
