#include "client/commands/topic_alter.h"

#include "client/commands/common_flags.h"
#include "client/connection/ask.h"
#include "client/connection/client.h"
#include "client/connection/routes.h"
#include "client/requests/settings.h"
#include "client/terminal/json.h"
#include "client/terminal/table.h"
#include "kafka/messages/create_partitions.h"

#include <fmt/format.h>

#include <set>

namespace kontiki::client {
namespace {

constexpr std::int16_t kPartitionsVersion = 3;
constexpr int kTopicChangeSeconds = 15;  // a majority of the metadata's brokers has to agree

Outcome<void> alter_configs(Client& client, const AlterOptions& options) {
  SettingChanges changes(options.set.begin(), options.set.end());
  for (const std::string& name : options.unset) changes[name] = std::nullopt;
  const auto changed = change_settings(client, SettingsOf::kTopic, options.topic, changes);
  if (!changed) return unexpected(with_setting_hint(changed.error(), options.set));
  return {};
}

Outcome<void> add_partitions(Client& client, const AlterOptions& options, bool validate_only) {
  kafka::CreatePartitionsRequest request;
  request.topics.push_back({options.topic, *options.partitions, std::nullopt});
  request.timeout_ms = (kTopicChangeSeconds - 5) * 1000;
  request.validate_only = validate_only;
  const auto answer = ask(client, request, kPartitionsVersion, kTopicChangeSeconds);
  if (!answer || answer->results.empty())
    return unexpected(unanswered(
        client, "no broker answered; `kontiki topic describe` shows whether the partitions were added"));
  const auto& result = answer->results.front();
  if (result.error_code == kafka::ErrorCode::kNone) return {};
  return unexpected(
      refused(fmt::format("alter topic '{}'", options.topic), result.error_code, result.error_message));
}

// Partitions that will be refused are noticed before the settings are changed: all or nothing, as far as it
// can be known beforehand.
Outcome<void> alter(Client& client, const AlterOptions& options) {
  const bool configs = !options.set.empty() || !options.unset.empty();
  if (configs && options.partitions)
    if (auto checked = add_partitions(client, options, true); !checked) return checked;
  if (configs)
    if (auto altered = alter_configs(client, options); !altered) return altered;
  return options.partitions ? add_partitions(client, options, false) : Outcome<void>{};
}

void print(Io& io, const AlterOptions& options) {
  if (options.json) {
    json::object set;
    for (const auto& [name, value] : options.set) set[name] = value;
    const json::value told{
        {"topic", options.topic},
        {"set", std::move(set)},
        {"unset", json::array(options.unset.begin(), options.unset.end())},
        {"partitions", options.partitions ? json::value(*options.partitions) : json::value(nullptr)}};
    print_json(io.out, told);
    return;
  }
  fmt::print(io.out, "altered topic {}\n", options.topic);
  for (const auto& [name, value] : options.set) fmt::print(io.out, "  {}={}\n", name, value);
  for (const std::string& name : options.unset) fmt::print(io.out, "  {} as by default\n", name);
  if (options.partitions)
    fmt::print(io.out, "  {}\n", count_of(static_cast<std::size_t>(*options.partitions), "partition"));
}

Outcome<void> check(const AlterOptions& options) {
  std::set<std::string> seen;
  const auto twice = [&](const std::string& name) { return !seen.insert(name).second; };
  for (const auto& [name, value] : options.set)
    if (twice(name))
      return unexpected(Failure{ExitCode::kUsage, fmt::format("{} is given more than once", name)});
  for (const std::string& name : options.unset)
    if (twice(name))
      return unexpected(Failure{ExitCode::kUsage, fmt::format("{} is given more than once", name)});
  if (seen.empty() && !options.partitions)
    return unexpected(Failure{ExitCode::kUsage,
                              "nothing to change; give --set NAME=VALUE, --unset NAME or --partitions N"});
  return {};
}

}  // namespace

int run_topic_alter(Io& io, const AlterOptions& options) {
  if (auto checked = check(options); !checked) return fail(io, checked.error());
  auto client = Client::connect(RD_KAFKA_CONSUMER, options.brokers);
  if (!client) return fail(io, client.error());
  // A shorter retention deletes messages.
  if (const auto confirmed = confirm(io, "alter topic " + options.topic); !confirmed)
    return fail(io, confirmed.error());
  if (auto altered = alter(**client, options); !altered) return fail(io, altered.error());
  print(io, options);
  return 0;
}

void add_alter_command(Syntax topic) {
  const Syntax command = topic.command(
      "alter", "Change settings of a topic, or add partitions to it",
      "kontiki topic alter orders --set retention.ms=30d\nkontiki topic alter orders --partitions 12");
  auto& options = runs_on_cluster(command, run_topic_alter);
  command.text("TOPIC", options.topic, "name of the topic").required();
  add_set_flag(command, options.set);
  command.texts("-u,--unset NAME", options.unset, "reset this setting to its default; may be repeated");
  command.number("-p,--partitions N", options.partitions, 1, Syntax::kIntMax,
                 "new number of partitions; it can only grow");
  add_yes_flag(command);
  command.json(options.json);
}

}  // namespace kontiki::client
