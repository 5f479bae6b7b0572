// `kontiki acl`: the access rules of users (kontiki server --acls true).
#include "client/commands/client_commands.h"
#include "client/connection/ask.h"
#include "client/requests/acl_rules.h"
#include "client/terminal/table.h"
#include "kafka/messages/describe_acls.h"

#include <CLI/CLI.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <memory>
#include <string_view>

namespace kontiki::client {
namespace {

namespace json = boost::json;

constexpr int kAclChangeSeconds = 35;  // longer than a broker tries to get a majority to agree

Failure no_answer(const Client& client) {
  return unanswered(client, "no broker answered; see `kontiki acl list` for what was done");
}

Failure refusal(kafka::ErrorCode error, const std::optional<std::string>& message) {
  return {ExitCode::kRefused, fmt::format("the cluster refuses: {} ({})",
                                          message.value_or("it does not say why"), kafka::to_string(error))};
}

int run_add(Io& io, const AclOptions& options, std::int8_t permission) {
  auto rules = acl_rules(options, permission);
  if (!rules) return fail(io, rules.error());
  const kafka::CreateAclsRequest request{std::move(*rules)};
  auto client = Client::connect(RD_KAFKA_CONSUMER, options.brokers);
  if (!client) return fail(io, client.error());
  const auto answer = ask(**client, request, 3, kAclChangeSeconds);
  if (!answer) return fail(io, no_answer(**client));
  for (const auto& result : answer->results)
    if (result.error_code != kafka::ErrorCode::kNone)
      return fail(io, refusal(result.error_code, result.error_message));
  fmt::print(io.out, "{} for {}\n", count_of(request.creations.size(), "rule"), options.user);
  return 0;
}

int run_remove(Io& io, const AclOptions& options) {
  auto client = Client::connect(RD_KAFKA_CONSUMER, options.brokers);
  if (!client) return fail(io, client.error());
  const auto answer = ask(**client, kafka::DeleteAclsRequest{acl_filters(options)}, 3, kAclChangeSeconds);
  if (!answer) return fail(io, no_answer(**client));
  std::size_t removed = 0;
  for (const auto& result : answer->filter_results) {
    if (result.error_code != kafka::ErrorCode::kNone)
      return fail(io, refusal(result.error_code, result.error_message));
    removed += result.matching_acls.size();
  }
  if (removed == 0)
    return fail(io, {ExitCode::kNotFound,
                     fmt::format("there is no such rule for {}; see `kontiki acl list`", options.user)});
  fmt::print(io.out, "removed {} of {}\n", count_of(removed, "rule"), options.user);
  return 0;
}

int run_list(Io& io, const AclOptions& options) {
  auto client = Client::connect(RD_KAFKA_CONSUMER, options.brokers);
  if (!client) return fail(io, client.error());
  kafka::DescribeAclsRequest all;
  all.resource_type_filter = all.pattern_type_filter = all.operation = all.permission_type = kAclAny;
  all.resource_name_filter.reset();
  all.principal_filter.reset();
  all.host_filter.reset();
  const auto answer = ask(**client, all, 3, 5);
  if (!answer) return fail(io, unanswered(**client, "no broker answered"));
  if (answer->error_code == kafka::ErrorCode::kSecurityDisabled) {  // then there are no rules
    fmt::print(io.err, "kontiki: {}\n", answer->error_message.value_or("brokers do not ask who a client is"));
  } else if (answer->error_code != kafka::ErrorCode::kNone) {
    return fail(io, refusal(answer->error_code, answer->error_message));
  }
  Table table({"user", "may", "what", "from"});
  json::array rules;
  for (const auto& resource : answer->resources)
    for (const auto& acl : resource.acls) {
      const std::string user = acl.principal.substr(acl.principal.find(':') + 1);
      const std::string name = resource.resource_name + (resource.pattern_type == kAclPrefixed ? "*" : "");
      const std::string operation = acl_operation_name(acl.operation);
      const std::string type = acl_resource_name(resource.resource_type);
      const bool allows = acl.permission_type == kAclAllow;
      table.add({user, (allows ? "" : "not ") + operation, type + " " + name, acl.host});
      rules.push_back({{"user", user},
                       {"allows", allows},
                       {"operation", operation},
                       {"resource", type},
                       {"name", name},
                       {"host", acl.host}});
    }
  if (options.json) {
    fmt::print(io.out, "{}\n", json::serialize(json::value(std::move(rules))));
  } else {
    table.print(io.out);
  }
  return 0;
}

void add_resources(CLI::App& command, AclOptions& options) {
  command.add_option("--topic", options.topics, "name of a topic; 'orders-*': all that begin so; '*': all");
  command.add_option("--group", options.groups, "name of a consumer group, likewise");
  command.add_option("--transactional-id", options.transactional_ids, "of a producer, likewise");
  command.add_flag("--cluster", options.cluster, "the cluster as a whole");
}

}  // namespace

void add_acl_commands(CLI::App& app, Command& selected) {
  CLI::App* acl =
      app.add_subcommand("acl", "What users may do, where brokers ask (kontiki server --acls true)");
  acl->require_subcommand(1);
  const auto add = [&](const char* name, const char* help, std::function<int(Io&, const AclOptions&)> run) {
    CLI::App* command = acl->add_subcommand(name, help);
    auto options = std::make_shared<AclOptions>();
    add_brokers_option(*command, options->brokers);
    command->footer(client_exit_codes_help());
    command->callback([options, run = std::move(run), &selected] {
      selected = [options, run](Io& io) { return run(io, *options); };
    });
    return std::pair(command, options);
  };
  const std::vector<std::string> names = acl_operation_names();
  const std::string operations = fmt::format("{}", fmt::join(names, ", "));
  const auto add_rule = [&](const char* name, const char* help, std::int8_t permission) {
    const auto [command, options] = add(name, help, [permission](Io& io, const AclOptions& chosen) {
      return run_add(io, chosen, permission);
    });
    add_user_argument(*command, options->user, "name of the user; '*': everybody");
    command->add_option("OPERATIONS", options->operations, operations)
        ->required()
        ->delimiter(',')
        ->check(CLI::IsMember(names));
    add_resources(*command, *options);
    command->add_option("--host", options->host, "only from this IP address");
  };
  add_rule("allow", "Let a user do something: acl allow alice read --topic orders --group readers",
           kAclAllow);
  add_rule("deny", "Keep a user from something, whatever else allows it", kAclDeny);
  const auto [removing, remove_options] =
      add("remove", "Take rules of a user away: all, or those about what is named", &run_remove);
  add_user_argument(*removing, remove_options->user, "name of the user; '*': the rules for everybody");
  removing->add_option("OPERATIONS", remove_options->operations, operations)
      ->delimiter(',')
      ->check(CLI::IsMember(names));
  add_resources(*removing, *remove_options);
  const auto [listing, list_options] = add("list", "All rules", &run_list);
  add_json_option(*listing, list_options->json);
}

}  // namespace kontiki::client
