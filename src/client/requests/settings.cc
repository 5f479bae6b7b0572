#include "client/requests/settings.h"

#include "cli/units.h"
#include "client/connection/ask.h"
#include "client/connection/raw_call.h"
#include "kafka/messages/create_topics.h"
#include "kafka/messages/describe_configs.h"
#include "kafka/messages/incremental_alter_configs.h"
#include "kafka/messages/list_config_resources.h"
#include "metadata/topic_configs.h"

#include <fmt/format.h>

#include <limits>

namespace kontiki::client {
namespace {

using kafka::ErrorCode;

std::string owner_text(SettingsOf kind, const std::string& name) {
  return fmt::format("{} '{}'", kind == SettingsOf::kTopic ? "topic" : "group", name);
}

Answered read_settings_at(RawConnection& broker, SettingsOf kind, const std::string& name,
                          SettingsByName& into) {
  constexpr std::int8_t kSetOnTopic = 1, kSetOnGroup = 8;
  kafka::DescribeConfigsRequest request;
  request.resources.push_back({static_cast<std::int8_t>(kind), name, std::nullopt});
  request.include_documentation = true;
  request.include_synonyms = true;
  const auto answer = broker.call(request, 3);
  if (!answer || answer->results.empty()) return std::nullopt;
  for (const auto& config : answer->results.front().configs) {
    Setting& setting = into[config.name] = {
        config.value.value_or(""), config.config_source == kSetOnTopic || config.config_source == kSetOnGroup,
        config.documentation.value_or("")};
    // Synonyms stand in the order of their precedence, and a value that is set here comes first.
    const std::size_t inherited = setting.is_own ? 1 : 0;
    if (inherited < config.synonyms.size()) setting.default_value = config.synonyms[inherited].value;
  }
  return answer->results.front().error_code;
}

}  // namespace

Outcome<SettingsByName> read_settings(Routes& routes, SettingsOf kind, const std::string& name) {
  SettingsByName all;
  const auto attempt = [&](const BrokerInfo& broker) {
    return read_settings_at(routes.to(broker), kind, name, all);
  };
  const auto done = routes.at_any_broker("read the settings of " + owner_text(kind, name), attempt);
  if (!done) return unexpected(done.error());
  return all;
}

SettingValues own_settings(const SettingsByName& all) {
  SettingValues own;
  for (const auto& [name, setting] : all)
    if (setting.is_own) own[name] = setting.value;
  return own;
}

Outcome<std::set<std::string>> groups_with_settings(Routes& routes) {
  const auto version = routes.version_max(kafka::ApiKey::kListConfigResources);
  if (!version) return unexpected(version.error());
  std::set<std::string> groups;
  if (*version < 1) return groups;
  const kafka::ListConfigResourcesRequest request{{static_cast<std::int8_t>(SettingsOf::kGroup)}};
  const auto asked =
      routes.at_any_broker("list the groups that have settings", [&](const BrokerInfo& broker) -> Answered {
        const auto answer = routes.to(broker).call(request, 1);
        if (!answer) return std::nullopt;
        for (const auto& one : answer->config_resources) groups.insert(one.resource_name);
        return answer->error_code;
      });
  if (!asked) return unexpected(asked.error());
  return groups;
}

Outcome<void> change_settings(Client& client, SettingsOf kind, const std::string& name,
                              const SettingChanges& changes, bool only_checks) {
  constexpr std::int8_t kSet = 0, kDelete = 1;
  constexpr int kSeconds = 15;  // a majority of the metadata's voters has to agree
  kafka::IncrementalAlterConfigsRequest request;
  request.validate_only = only_checks;
  request.resources.push_back({static_cast<std::int8_t>(kind), name, {}});
  for (const auto& [setting, value] : changes)
    request.resources.front().configs.push_back({setting, value ? kSet : kDelete, value});
  const auto answer = ask(client, request, 1, kSeconds);
  if (!answer || answer->responses.empty())
    return unexpected(
        unanswered(client, fmt::format("no broker answered; the settings of {} may or may not have changed",
                                       owner_text(kind, name))));
  const auto& result = answer->responses.front();
  if (result.error_code == ErrorCode::kNone) return {};
  return unexpected(refused("alter " + owner_text(kind, name), result.error_code, result.error_message));
}

Outcome<void> await_setting(Routes& routes, SettingsOf kind, const std::string& name,
                            const std::string& setting, const std::string& value) {
  const auto attempt = [&](const BrokerInfo& broker) -> Answered {
    SettingsByName all;
    const Answered error = read_settings_at(routes.to(broker), kind, name, all);
    const bool is_behind = error == ErrorCode::kUnknownTopicOrPartition ||
                           (error == ErrorCode::kNone && all[setting].value != value);
    return is_behind ? ErrorCode::kRequestTimedOut : error;
  };
  return routes.at_every_broker(fmt::format("confirm {} of {}", setting, owner_text(kind, name)), attempt);
}

Outcome<SettingValues> default_topic_settings(Routes& routes, const std::string& name) {
  kafka::CreateTopicsRequest request;
  request.topics.push_back({name, 1, 1, {}, {}});
  request.validate_only = true;
  SettingValues defaults;
  const auto attempt = [&](const BrokerInfo& broker) -> Answered {
    const auto answer = routes.to(broker).call(request, 5);
    if (!answer || answer->topics.empty()) return std::nullopt;
    if (const auto& configs = answer->topics.front().configs)
      for (const auto& config : *configs) defaults[config.name] = config.value.value_or("");
    return answer->topics.front().error_code;
  };
  const auto done = routes.at_any_broker(fmt::format("create topic '{}'", name), attempt);
  if (!done) return unexpected(done.error());
  return defaults;
}

}  // namespace kontiki::client
