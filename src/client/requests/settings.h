// Requests that read and change the settings of topics and groups. They block the command's thread.
#pragma once

#include "client/connection/client.h"
#include "client/connection/routes.h"
#include "client/terminal/shared.h"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

namespace kontiki::client {

enum class SettingsOf : std::int8_t { kTopic = 2, kGroup = 32 };  // resource types of DescribeConfigs

struct Setting {
  std::string value;
  bool is_own = false;  // set on this topic or group; else a default
  std::string documentation;
  std::optional<std::string> default_value = {};  // on this cluster
};
using SettingsByName = std::map<std::string, Setting>;
using SettingValues = std::map<std::string, std::string>;

Outcome<SettingsByName> read_settings(Routes& routes, SettingsOf kind, const std::string& name);

SettingValues own_settings(const SettingsByName& all);
// The groups that have settings of their own, whether they exist or not. Empty for Kafka before 4.1, which cannot tell.
Outcome<std::set<std::string>> groups_with_settings(Routes& routes);

// A change without a value puts the setting back to its default.
using SettingChanges = std::map<std::string, std::optional<std::string>>;
Outcome<void> change_settings(Client& client, SettingsOf kind, const std::string& name,
                              const SettingChanges& changes, bool only_checks = false);

// Waits until every broker knows that the setting has this value.
Outcome<void> await_setting(Routes& routes, SettingsOf kind, const std::string& name,
                            const std::string& setting, const std::string& value);

// The settings that a new topic of this name would get. Creates nothing.
Outcome<SettingValues> default_topic_settings(Routes& routes, const std::string& name);

}  // namespace kontiki::client
