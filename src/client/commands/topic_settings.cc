// `kontiki topic settings`: every setting that a topic can have, with its value and effect.
#include "cli/colour.h"
#include "client/commands/client_commands.h"
#include "client/commands/common_flags.h"
#include "client/terminal/json.h"
#include "client/terminal/setting_units.h"
#include "client/terminal/table.h"
#include "metadata/topic_configs.h"
#include "remote/settings.h"

#include <fmt/format.h>

#include <map>
#include <string>

namespace kontiki::client {
namespace {

struct SettingsOptions {
  std::string topic;  // empty: the defaults of this version
  bool json = false;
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

int run_topic_settings(Io& io, const SettingsOptions& options) {
  if (!options.topic.empty())
    return run_in_session(io, [&](Session& session) -> Outcome<void> {
      if (const auto exists = session.topic(options.topic); !exists) return unexpected(exists.error());
      const auto settings =
          session.run(remote::read_settings(session.client(), remote::SettingsOf::kTopic, options.topic),
                      fmt::format("read the settings of topic '{}'", options.topic));
      if (!settings) return unexpected(settings.error());
      ShownSettings shown;
      for (const remote::Setting& one : *settings)
        shown[one.name] = {one.value.value_or(""), remote::is_own(one), one.documentation.value_or("")};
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
  command.json(options.json);
}

}  // namespace kontiki::client
