// Reads and changes the settings of topics and groups, and makes and deletes topics. Arguments outlive the Tasks.
#pragma once

#include "kafka/messages/describe_configs.h"
#include "kafka_client/client.h"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace kontiki::kafka_client {

enum class SettingsOf : std::int8_t { kTopic = 2, kGroup = 32 };  // the protocol's resource types
using Setting = kafka::DescribeConfigsResponse::Config;
using SettingChanges = std::map<std::string, std::optional<std::string>>;  // none: back to the default

// Whether the topic or group has a value of its own.
bool is_own(const Setting& setting);
// The value that it would have without one of its own.
std::optional<std::string> default_of(const Setting& setting);
using SettingValues = std::map<std::string, std::string>;
SettingValues values_of(const std::vector<Setting>& settings);
SettingValues own_values_of(const std::vector<Setting>& settings);

// From any broker.
Task<std::vector<Setting>> read_settings(Client& client, SettingsOf kind, const std::string& name);
// As the broker `node` knows them.
Task<std::vector<Setting>> read_settings(Client& client, std::int32_t node, SettingsOf kind,
                                         const std::string& name);
Task<> change_settings(Client& client, SettingsOf kind, const std::string& name,
                       const SettingChanges& changes, bool only_checks = false);
// Sets a topic's setting if it still has the value `before`. False if it has another. Only Kontiki compares.
Task<bool> replace_setting(Client& client, const std::string& topic, const std::string& setting,
                           const std::string& before, const std::string& after);
// Waits until every broker knows that the setting has this value.
Task<> await_setting(Client& client, SettingsOf kind, const std::string& name, const std::string& setting,
                     const std::string& value);
// The groups that have settings of their own, whether they exist or not. Empty for Kafka before 4.1, which cannot tell.
Task<std::set<std::string>> groups_with_settings(Client& client);

struct NewTopic {
  std::string name = {};
  std::int32_t partitions = -1;  // -1: the broker's default
  std::int16_t replication_factor = -1;
  SettingChanges settings = {};
  bool only_checks = false;
};
// Returns it with the numbers that the broker chose. A default stays -1 for a user who may not read the topic's settings.
// Creating, growing and deleting end with await_agreement().
Task<NewTopic> create_topic(Client& client, const NewTopic& topic);
// The settings that a new topic of this name would get. It creates nothing.
Task<SettingValues> default_topic_settings(Client& client, const std::string& name);
// `partitions` is the new number in all.
Task<> grow_topic(Client& client, const std::string& name, std::int32_t partitions, bool only_checks = false);
Task<> delete_topic(Client& client, const std::string& name);

}  // namespace kontiki::kafka_client
