// `kontiki acl`: the access rules of users (kontiki server --acls true).
#include "client/commands/acl_rules.h"
#include "client/commands/client_commands.h"
#include "client/commands/common_flags.h"
#include "client/terminal/json.h"
#include "client/terminal/table.h"
#include "remote/access.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cstdint>
#include <string>
#include <vector>

namespace kontiki::client {
namespace {

int add_rules(Io& io, const AclOptions& options, std::int8_t permission) {
  const auto rules = acl_rules(options, permission);
  if (!rules) return fail(io, rules.error());
  return run_in_session(io, [&](Session& session) {
    auto created = session.run(remote::create_rules(session.client(), *rules), "add the rule",
                               "`kontiki acl list` shows which rules were added");
    if (created) fmt::print(io.out, "{} for {}\n", count_of(rules->size(), "rule"), options.user);
    return created;
  });
}

Outcome<void> remove_rules(Io& io, Session& session, const AclOptions& options) {
  if (auto confirmed = confirm(io, "remove rules of " + options.user); !confirmed) return confirmed;
  const auto removed = session.run(remote::delete_rules(session.client(), acl_filters(options)),
                                   "remove the rule", "`kontiki acl list` shows which rules are left");
  if (!removed) return unexpected(removed.error());
  if (*removed == 0)
    return failed(ExitCode::kNotFound,
                  fmt::format("there is no such rule for {}; see `kontiki acl list`", options.user));
  fmt::print(io.out, "removed {} of {}\n", count_of(*removed, "rule"), options.user);
  return {};
}

Outcome<void> print_rules(Io& io, Session& session, const AclOptions& options) {
  const auto listed = session.run(remote::list_rules(session.client()), "list the rules");
  if (!listed) return unexpected(listed.error());
  if (!listed->why_off.empty()) fmt::print(io.err, "kontiki: {}\n", listed->why_off);
  Table table({"user", "may", "what", "from"});
  json::array rules;
  for (const remote::AccessRule& rule : listed->rules) {
    const std::string user = metadata::without_user_prefix(rule.principal);
    const std::string name = rule.resource_name + (rule.resource_pattern_type == kAclPrefixed ? "*" : "");
    const std::string operation = acl_operation_name(rule.operation);
    const std::string type = acl_resource_name(rule.resource_type);
    const bool allows = rule.permission_type == kAclAllow;
    table.add({user, (allows ? "" : "not ") + operation, type + " " + name, rule.host});
    rules.push_back({{"user", user},
                     {"allows", allows},
                     {"operation", operation},
                     {"resource", type},
                     {"name", name},
                     {"host", rule.host}});
  }
  if (options.json)
    print_json(io.out, rules);
  else
    table.print(io.out);
  return {};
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
  command.text("--host ADDRESS", options.host,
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
                  "kontiki acl remove bob --topic orders");
  add_rule_flags(remove, runs_connected(remove, remove_rules));
  add_yes_flag(remove);
  const Syntax list = acl.command("list", "List all rules", "kontiki acl list");
  list.json(runs_connected(list, print_rules).json);
}

}  // namespace kontiki::client
