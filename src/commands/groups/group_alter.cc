// `kontiki group alter`: changes the settings of a share group, which need not exist yet.
#include "commands/common/client_commands.h"
#include "commands/common/common_flags.h"
#include "commands/common/idle_warnings.h"
#include "commands/terminal/shared.h"
#include "kafka_client/settings.h"

#include <fmt/format.h>

#include <optional>
#include <string>
#include <vector>

namespace kontiki::commands {
namespace {

struct GroupAlterOptions {
  std::string group;
  NamedValues set;
  std::vector<std::string> unset;
};

Outcome<void> alter_group(Io& io, Session& session, const GroupAlterOptions& options) {
  kafka_client::SettingChanges changes(options.set.begin(), options.set.end());
  for (const std::string& name : options.unset) changes[name] = std::nullopt;
  if (changes.empty())
    return failed(ExitCode::kUsage, "nothing to change; give --set NAME=VALUE or --unset NAME");
  if (changes.size() != options.set.size() + options.unset.size())
    return failed(ExitCode::kUsage, "a setting is given more than once");
  const kafka_client::SettingChanges named = changes;
  // By the default of Kafka, a dead letter only points to its record, which retention may delete.
  if (const auto topic = changes.find("errors.deadletterqueue.topic.name");
      topic != changes.end() && topic->second)
    changes.try_emplace("errors.deadletterqueue.copy.record.enable", "true");
  auto changed =
      session.run(kafka_client::change_settings(session.client(), kafka_client::SettingsOf::kGroup,
                                                options.group, changes),
                  fmt::format("alter group '{}'", options.group),
                  fmt::format("the settings of group '{}' may or may not have changed", options.group));
  if (!changed) return changed;
  warn_of_idle_settings(io, session, kafka_client::SettingsOf::kGroup, options.group, named);
  fmt::print(io.out, "altered group {}\n", printable(options.group));
  for (const auto& [name, value] : changes)
    fmt::print(io.out, "  {}{}\n", name, value ? "=" + *value : " has its default again");
  return {};
}

}  // namespace

void add_group_alter_command(Syntax group) {
  const Syntax command = group.command("alter", "Change settings of a share group",
                                       "kontiki group alter workers --set share.record.lock.duration.ms=2m");
  auto& options = runs_connected(command, alter_group);
  command.name("GROUP", options.group, "name of the group").required();
  add_set_flag(command, options.set);
  command.texts("-u,--unset NAME", options.unset, "reset this setting to its default; may be repeated");
}

}  // namespace kontiki::commands
