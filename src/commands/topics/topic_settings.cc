// `kontiki topic settings`: every setting that a topic can have, with its value and effect.
#include "cli/colour.h"
#include "commands/common/client_commands.h"
#include "commands/common/common_flags.h"
#include "commands/terminal/setting_units.h"
#include "commands/terminal/shared.h"
#include "kafka_client/settings.h"
#include "metadata/schemas/id_checks.h"
#include "metadata/settings/inert_names.h"
#include "metadata/settings/topic_configs.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <map>
#include <string>
#include <string_view>

namespace kontiki::commands {
namespace {

struct SettingsOptions {
  std::string topic;  // empty: the defaults of this version
  bool json = false;
  bool markdown = false;
};

struct ShownSetting {
  std::string value;
  bool is_own = false;
  std::string documentation;
};
using ShownSettings = std::map<std::string, ShownSetting>;

void print_settings(Io& io, const SettingsOptions& options, const ShownSettings& settings) {
  json::array all;
  for (const auto& [name, setting] : settings) {
    all.push_back({{"name", name},
                   {"value", setting.value},
                   {"is_default", !setting.is_own},
                   {"documentation", setting.documentation}});
    if (options.json) continue;
    const std::string units = with_units(name, setting.value);
    fmt::print(io.out, "{}={}{}{}\n    {}\n", cli::coloured(io.out, cli::Colour::kBold, name),
               printable(setting.value), units.empty() ? "" : " (" + units + ")",
               setting.is_own ? "  [set on this topic]" : "", setting.documentation);
  }
  if (options.json) print_json(io.out, all);
}

std::string allowed_values(const metadata::TopicConfig& config) {
  using enum metadata::ConfigType;
  if (!config.allowed.empty())
    return fmt::format("`{}`", fmt::join(config.allowed, config.type == kList ? "`, `" : "` or `"));
  if (config.type == kBoolean) return "`true` or `false`";
  if (config.type == kString || config.type == kList) return "text";
  if (config.min == config.max) return std::to_string(config.min);
  if (config.max == Syntax::kLongMax) return fmt::format("{} or more", config.min);
  return fmt::format("{} to {}", config.min, config.max);
}

std::string_view section_of(const metadata::TopicConfig& config) {
  if (config.name.starts_with("queue.")) return "Queues";
  if (config.name.starts_with("sqs.")) return "SQS";
  if (metadata::is_schema_check_config(config.name)) return "Schemas";
  if (metadata::is_own_topic_config(config.name)) return "Keys, delays and share groups";
  return metadata::is_inert_topic_config(config.name) ? "Kafka's settings without effect"
                                                      : "Kafka's settings";
}

void print_reference(Io& io) {
  for (const std::string_view section : {"Kafka's settings", "Keys, delays and share groups", "Queues", "SQS",
                                         "Schemas", "Kafka's settings without effect"}) {
    fmt::print(io.out, "\n### {}\n\n| setting | values | default | effect |\n|---|---|---|---|\n", section);
    for (const metadata::TopicConfig& config : metadata::topic_configs()) {
      if (section_of(config) != section) continue;
      const std::string units = with_units(std::string(config.name), std::string(config.default_value));
      fmt::print(io.out, "| `{}` | {} | {}{} | {} |\n", config.name, allowed_values(config),
                 config.default_value.empty() ? "none" : config.default_value,
                 units.empty() ? "" : " (" + units + ")", config.documentation);
    }
  }
}

int run_topic_settings(Io& io, const SettingsOptions& options) {
  if (options.markdown) {
    if (options.json || !options.topic.empty())
      return fail(io, Failure{ExitCode::kUsage,
                              "--markdown lists the built-in defaults; leave out TOPIC and --json"});
    print_reference(io);
    return 0;
  }
  if (!options.topic.empty())
    return run_in_session(io, [&](Session& session) -> Outcome<void> {
      if (const auto exists = session.topic(options.topic); !exists) return unexpected(exists.error());
      const auto settings = session.run(
          kafka_client::read_settings(session.client(), kafka_client::SettingsOf::kTopic, options.topic),
          fmt::format("read the settings of topic '{}'", options.topic));
      if (!settings) return unexpected(settings.error());
      ShownSettings shown;
      for (const kafka_client::Setting& one : *settings)
        shown[one.name] = {one.value.value_or(""), kafka_client::is_own(one), one.documentation.value_or("")};
      print_settings(io, options, shown);
      return {};
    });
  ShownSettings defaults;
  for (const metadata::TopicConfig& config : metadata::topic_configs())
    defaults[std::string(config.name)] = {std::string(config.default_value), false,
                                          std::string(config.documentation)};
  print_settings(io, options, defaults);
  return 0;
}

}  // namespace

void add_topic_settings_command(Syntax topic) {
  const Syntax command = topic.command("settings", "List every topic setting with its value and effect",
                                       "kontiki topic settings\nkontiki topic settings orders");
  auto& options = runs_on_cluster(command, run_topic_settings);
  command.name("TOPIC", options.topic, "show the values of this topic (default: the built-in defaults)");
  command.boolean("--markdown", options.markdown, "write the tables of the manual's page on topic settings");
  command.json(options.json);
}

}  // namespace kontiki::commands
