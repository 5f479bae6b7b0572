#include "remote/settings.h"

#include "kafka/messages/create_topics.h"
#include "kafka/messages/delete_topics.h"
#include "kafka/messages/incremental_alter_configs.h"

#include <fmt/format.h>

#include <utility>

namespace kontiki::remote {
namespace {

constexpr std::int32_t kChangeMs = 30'000;

}  // namespace

bool is_own(const Setting& setting) {
  constexpr std::int8_t kOfTopic = 1;
  constexpr std::int8_t kOfGroup = 8;
  return setting.config_source == kOfTopic || setting.config_source == kOfGroup;
}

Task<std::vector<Setting>> read_settings(Client& client, std::int32_t node, SettingsOf kind,
                                         const std::string& name) {
  kafka::DescribeConfigsRequest request;
  request.resources.push_back({static_cast<std::int8_t>(kind), name, std::nullopt});
  request.include_documentation = true;
  request.include_synonyms = true;
  auto response = co_await client.call(node, request, 4);
  const auto& result = *co_await only_entry(response.results);
  co_await check(result.error_code, fmt::format("read the settings of '{}'", name), result.error_message);
  co_return result.configs;
}

Task<> change_settings(Client& client, SettingsOf kind, const std::string& name,
                       const SettingChanges& changes, bool only_checks) {
  kafka::IncrementalAlterConfigsRequest request;
  request.validate_only = only_checks;
  request.resources.push_back({static_cast<std::int8_t>(kind), name, {}});
  for (const auto& [setting, value] : changes)
    request.resources[0].configs.push_back({setting, static_cast<std::int8_t>(value ? 0 : 1), value});
  const auto response = co_await client.call(client.home(), request, 1, kChangeMs);
  for (const auto& one : response.responses)
    co_await check(one.error_code, fmt::format("change the settings of '{}'", name), one.error_message);
}

Task<NewTopic> create_topic(Client& client, const NewTopic& topic) {
  kafka::CreateTopicsRequest request;
  request.timeout_ms = kChangeMs;
  request.validate_only = topic.only_checks;
  request.topics.push_back({topic.name, topic.partitions, topic.replication_factor, {}, {}});
  for (const auto& [setting, value] : topic.settings) request.topics[0].configs.push_back({setting, value});
  const auto response = co_await client.call(client.home(), request, 7, kChangeMs);
  const auto& made = *co_await only_entry(response.topics);
  co_await check(made.error_code, fmt::format("create the topic '{}'", topic.name), made.error_message);
  NewTopic chosen = topic;
  chosen.partitions = made.num_partitions;
  chosen.replication_factor = made.replication_factor;
  co_return chosen;
}

Task<> delete_topic(Client& client, const std::string& name) {
  kafka::DeleteTopicsRequest request;
  request.timeout_ms = kChangeMs;
  request.topic_names.push_back(name);
  const auto response = co_await client.call(client.home(), request, 5, kChangeMs);
  client.forget_topics();
  for (const auto& one : response.responses)
    co_await check(one.error_code, fmt::format("delete the topic '{}'", name), one.error_message);
}

}  // namespace kontiki::remote
