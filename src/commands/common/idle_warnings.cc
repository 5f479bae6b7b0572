#include "commands/common/idle_warnings.h"

#include "cli/notice.h"
#include "kafka_client/groups.h"
#include "metadata/queues.h"
#include "metadata/settings/group_configs.h"
#include "metadata/settings/idle_settings.h"
#include "metadata/settings/topic_configs.h"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>

namespace kontiki::commands {
namespace {

// A group that does not exist yet may become one of any type.
void warn_of_other_type(Io& io, Session& session, const std::string& name, const metadata::Configs& set) {
  const auto groups =
      session.run(kafka_client::list_groups(session.client(), name, false), "list the groups");
  if (!groups) return;
  const auto group = std::ranges::find(*groups, name, &kafka_client::Group::name);
  if (group == groups->end()) return;
  for (const auto& [setting, value] : set) {
    // A classic group can change to the consumer protocol, and only that protocol obeys consumer.*.
    const std::string_view needed = setting.starts_with("consumer.") ? "consumer" : "share";
    if (group->type != needed)
      cli::print_notice(io.err, "kontiki: {}={} has no effect while the group's type is {}, not {}\n",
                        setting, printable(value), group->type, needed);
  }
}

}  // namespace

void warn_of_idle_settings(Io& io, Session& session, kafka_client::SettingsOf kind, const std::string& name,
                           const kafka_client::SettingChanges& changes) {
  const bool is_topic = kind == kafka_client::SettingsOf::kTopic;
  const auto find = is_topic ? &metadata::find_topic_config : &metadata::find_group_config;
  metadata::Configs set;
  for (const auto& [setting, value] : changes)
    if (value) set[setting] = metadata::tidy_value(find(setting), *value);
  if (set.empty()) return;
  const auto read =
      session.run(kafka_client::read_settings(session.client(), kind, name), "read the settings");
  // The right to change settings includes the right to read them. The right to create a topic does not, and a new topic
  // has the defaults.
  if (!read && read.error().code != ExitCode::kRefused) return;
  metadata::Configs all = read ? kafka_client::values_of(*read) : metadata::Configs();
  const bool is_of_kafka =
      read && !all.contains(std::string(is_topic ? metadata::kQueueEnable : metadata::kShareOrdered));
  if (is_of_kafka) return;
  // A dry run has changed nothing.
  for (const auto& [setting, value] : changes) all.erase(setting);
  all.insert(set.begin(), set.end());
  for (const std::string& sentence :
       is_topic ? metadata::idle_topic_settings(all, set) : metadata::idle_group_settings(all, set))
    cli::print_notice(io.err, "kontiki: {}\n", printable(sentence));
  if (!is_topic) warn_of_other_type(io, session, name, set);
}

}  // namespace kontiki::commands
