#include "kafka_client/settings.h"

#include "kafka/messages/create_partitions.h"
#include "kafka/messages/create_topics.h"
#include "kafka/messages/delete_topics.h"
#include "kafka/messages/incremental_alter_configs.h"
#include "kafka/messages/list_config_resources.h"
#include "kafka_client/topic_agreement.h"
#include "metadata/settings/topic_configs.h"

#include <fmt/format.h>

#include <utility>

namespace kontiki::kafka_client {
namespace {

constexpr std::int32_t kChangeMs = 30'000;

kafka::DescribeConfigsRequest settings_request(SettingsOf kind, const std::string& name) {
  kafka::DescribeConfigsRequest request;
  request.resources.push_back({static_cast<std::int8_t>(kind), name, std::nullopt});
  request.include_documentation = true;
  request.include_synonyms = true;
  return request;
}

Task<std::vector<Setting>> settings_in(const kafka::DescribeConfigsResponse& response,
                                       const std::string& name) {
  const auto& result = *co_await only_entry(response.results);
  co_await check(result.error_code, fmt::format("read the settings of '{}'", name), result.error_message);
  co_return result.configs;
}

// Returns the one entry of the answer. Only a Kafka with ZooKeeper wants the request at its controller.
template <class Request, class Entry>
Task<Entry> change_topics(Client& client, Request request, std::vector<Entry> ResponseTo<Request>::* entries,
                          std::string action) {
  request.timeout_ms = kChangeMs;
  auto response = co_await client.call(client.home(), request, Wait(kChangeMs));
  const Entry* entry = co_await only_entry(response.*entries);
  if (entry->error_code == kafka::ErrorCode::kNotController) {
    const kafka::MetadataRequest no_topics;
    const auto cluster = co_await client.ask_metadata(no_topics);
    response = co_await client.call(cluster.controller_id, request, Wait(kChangeMs));
    entry = co_await only_entry(response.*entries);
  }
  client.forget_topics();
  co_await check(entry->error_code, action, entry->error_message);
  co_return *entry;
}

Task<kafka::CreateTopicsResponse::Topic> send_new_topic(Client& client, const NewTopic& topic) {
  kafka::CreateTopicsRequest request;
  request.validate_only = topic.only_checks;
  request.topics.push_back({topic.name, topic.partitions, topic.replication_factor, {}, {}});
  for (const auto& [setting, value] : topic.settings) request.topics[0].configs.push_back({setting, value});
  return change_topics(client, std::move(request), &kafka::CreateTopicsResponse::topics,
                       fmt::format("create the topic '{}'", topic.name));
}

// A broker takes the deletion of any name, because Kafka's tools rely on that. A person has mistyped it.
Task<> check_unset_names(Client& client, const std::string& topic, const SettingChanges& changes) {
  for (const auto& change : changes) {
    if (change.second || metadata::find_topic_config(change.first) != nullptr) continue;
    const auto settings = co_await read_settings(client, SettingsOf::kTopic, topic);
    if (values_of(settings).contains(change.first)) continue;
    const std::string reason = fmt::format("a topic has no setting {}", change.first);
    const std::string action = fmt::format("change the settings of '{}'", topic);
    co_await check(kafka::ErrorCode::kInvalidConfig, action, reason);
  }
}

}  // namespace

bool is_own(const Setting& setting) {
  constexpr std::int8_t kOfTopic = 1;
  constexpr std::int8_t kOfGroup = 8;
  if (setting.config_source < 0) return !setting.is_default;  // version 0
  return setting.config_source == kOfTopic || setting.config_source == kOfGroup;
}

// Synonyms stand in the order of their precedence, and an own value comes first.
std::optional<std::string> default_of(const Setting& setting) {
  const std::size_t inherited = is_own(setting) ? 1 : 0;
  return inherited < setting.synonyms.size() ? setting.synonyms[inherited].value : std::nullopt;
}

SettingValues values_of(const std::vector<Setting>& settings) {
  SettingValues all;
  for (const Setting& setting : settings) all[setting.name] = setting.value.value_or("");
  return all;
}

SettingValues own_values_of(const std::vector<Setting>& settings) {
  SettingValues own;
  for (const Setting& setting : settings)
    if (is_own(setting)) own[setting.name] = setting.value.value_or("");
  return own;
}

Task<std::vector<Setting>> read_settings(Client& client, SettingsOf kind, const std::string& name) {
  const auto request = settings_request(kind, name);
  auto step = [&] { return client.ask_any(request); };
  const auto response = co_await client.insist(step);
  co_return co_await settings_in(response, name);
}

Task<std::vector<Setting>> read_settings(Client& client, std::int32_t node, SettingsOf kind,
                                         const std::string& name) {
  const auto request = settings_request(kind, name);
  const auto response = co_await client.call(node, request);
  co_return co_await settings_in(response, name);
}

Task<> change_settings(Client& client, SettingsOf kind, const std::string& name,
                       const SettingChanges& changes, bool only_checks) {
  if (kind == SettingsOf::kTopic) co_await check_unset_names(client, name, changes);
  kafka::IncrementalAlterConfigsRequest request;
  request.validate_only = only_checks;
  request.resources.push_back({static_cast<std::int8_t>(kind), name, {}});
  for (const auto& [setting, value] : changes)
    request.resources[0].configs.push_back({setting, static_cast<std::int8_t>(value ? 0 : 1), value});
  const auto response = co_await client.ask_any(request, Wait(kChangeMs));
  for (const auto& one : response.responses)
    co_await check(one.error_code, fmt::format("change the settings of '{}'", name), one.error_message);
}

Task<bool> replace_setting(Client& client, const std::string& topic, const std::string& setting,
                           const std::string& before, const std::string& after) {
  kafka::IncrementalAlterConfigsRequest request;
  request.resources.push_back({static_cast<std::int8_t>(SettingsOf::kTopic), topic, {}});
  request.resources[0].configs = {{setting, kafka::kExpectConfig, before}, {setting, 0, after}};
  const auto response = co_await client.ask_any(request, Wait(kChangeMs));
  for (const auto& one : response.responses) {
    if (one.error_code == kafka::ErrorCode::kInvalidUpdateVersion) co_return false;
    co_await check(one.error_code, fmt::format("change the settings of '{}'", topic), one.error_message);
  }
  co_return true;
}

Task<> await_setting(Client& client, SettingsOf kind, const std::string& name, const std::string& setting,
                     const std::string& value) {
  auto step = [&]() -> Task<> {
    const auto brokers = co_await client.running_brokers();
    for (const std::int32_t node : brokers) {
      const auto settings = co_await read_settings(client, node, kind, name);
      if (values_of(settings)[setting] != value)
        co_await check(kafka::ErrorCode::kRequestTimedOut, fmt::format("confirm {} of '{}'", setting, name));
    }
  };
  co_await client.insist(step);
}

Task<std::set<std::string>> groups_with_settings(Client& client) {
  std::set<std::string> groups;
  const bool can_tell = co_await client.serves(kafka::ApiKey::kListConfigResources);
  if (!can_tell) co_return groups;
  kafka::ListConfigResourcesRequest request;
  request.resource_types.push_back(static_cast<std::int8_t>(SettingsOf::kGroup));
  const auto response = co_await client.ask_any(request);
  co_await client.check_needing(response.error_code, "list the groups that have settings",
                                Need(AclOperation::kDescribeConfigs));
  for (const auto& one : response.config_resources) groups.insert(one.resource_name);
  co_return groups;
}

Task<NewTopic> create_topic(Client& client, const NewTopic& topic) {
  const auto made = co_await send_new_topic(client, topic);
  if (!topic.only_checks) co_await await_agreement(client, topic.name);
  NewTopic chosen = topic;
  if (made.num_partitions > 0) chosen.partitions = made.num_partitions;
  if (made.replication_factor > 0) chosen.replication_factor = made.replication_factor;
  co_return chosen;
}

Task<SettingValues> default_topic_settings(Client& client, const std::string& name) {
  const NewTopic trial{name, 1, 1, {}, true};
  auto step = [&] { return send_new_topic(client, trial); };
  const auto made = co_await client.insist(step);
  SettingValues defaults;
  if (made.configs)
    for (const auto& config : *made.configs) defaults[config.name] = config.value.value_or("");
  co_return defaults;
}

Task<> grow_topic(Client& client, const std::string& name, std::int32_t partitions, bool only_checks) {
  kafka::CreatePartitionsRequest request;
  request.topics.push_back({name, partitions, std::nullopt});
  request.validate_only = only_checks;
  const auto growing = change_topics(client, request, &kafka::CreatePartitionsResponse::results,
                                     fmt::format("add partitions to '{}'", name));
  co_await growing;
  if (!only_checks) co_await await_agreement(client, name);
}

Task<> delete_topic(Client& client, const std::string& name) {
  kafka::DeleteTopicsRequest request;
  request.topic_names.push_back(name);
  const auto deleting = change_topics(client, request, &kafka::DeleteTopicsResponse::responses,
                                      fmt::format("delete the topic '{}'", name));
  co_await deleting;
  co_await await_agreement(client, name);
}

}  // namespace kontiki::kafka_client
