// Declares and shows a subscription. That is the share group TOPIC.NAME, with its own tries and dead letters.
#include "base/utf8.h"
#include "gateway/admin/handlers.h"
#include "gateway/cluster/clients.h"
#include "kafka_client/jobs/new_group.h"
#include "kafka_client/jobs/subscriptions.h"
#include "metadata/names.h"
#include "metadata/settings/group_configs.h"
#include "metadata/subscriptions.h"

#include <fmt/format.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

namespace kontiki::gateway {
namespace {

// The dead letters of a longer group are named after its topic, so subscriptions would share them.
constexpr std::size_t kSubscriptionBytesMax = 200;

SettingChanges subscription_settings_in(const JsonFields& fields) {
  SettingChanges settings;
  const auto read = [&](std::string_view field, std::string_view setting) -> std::int64_t {
    if (!fields.has(field)) return -1;
    const metadata::TopicConfig& row = *metadata::find_group_config(setting);
    const std::int64_t number = fields.number(field, row.min, row.max);
    settings[std::string(setting)] = std::to_string(number);
    return number;
  };
  read("tries", "share.delivery.count.limit");
  read("lock_ms", metadata::kRecordLockDuration);
  const std::int64_t first_ms = read("backoff_ms", "share.release.backoff.ms");
  const std::int64_t longest_ms = read("backoff_max_ms", metadata::kBackoffMax);
  if (longest_ms >= 0 && longest_ms < first_ms) fields.reject("backoff_max_ms", "at least backoff_ms");
  if (first_ms >= 0) settings["share.release.backoff.mode"] = "exponential";
  if (fields.has("ordered"))
    settings[std::string(metadata::kShareOrdered)] = fields.flag("ordered") ? "true" : "false";
  return settings;
}

// With a dot, the subscriptions of two topics could have the same group.
Outcome<kafka_client::QueueName> subscription_named(const std::string& topic, const std::string& name) {
  const std::string group = topic + "." + name;
  if (metadata::is_valid_topic_name(name) && !name.contains('.') && group.size() <= kSubscriptionBytesMax)
    return kafka_client::QueueName{topic, group};
  return refuse(
      Code::kBadRequest,
      fmt::format(
          "'{}' is not the name of a subscription. Use letters, digits, '_' and '-'. With its topic's name, it may have {} characters.",
          short_text(name, 100), kSubscriptionBytesMax));
}

Outcome<> check_subscribed_topic(const kafka_client::QueueName& name, const AppliedTopic& topic,
                                 const AppliedTopic& namesake) {
  if (!topic.settings)
    return refuse(Code::kUnavailable,
                  fmt::format("This broker does not know the topic '{}' yet. Try again.", name.topic));
  if (topic.settings->queue.rules)
    return refuse(
        Code::kConflict,
        fmt::format("'{}' is a queue, whose settings would replace the subscription's. Use another topic.",
                    name.topic));
  if (topic.settings->is_compacted)
    return refuse(
        Code::kConflict,
        fmt::format("The topic '{}' is compacted, so it would delete unfinished events. Use another topic.",
                    name.topic));
  if (namesake.settings && namesake.settings->queue.rules)
    return refuse(
        Code::kConflict,
        fmt::format("A queue uses the group '{}'. Give the subscription another name.", name.group));
  return {};
}

Task<> keep_unfinished_events(Client& client, const std::string& topic, bool only_checks) {
  SettingChanges changes;
  changes[std::string(metadata::kKeepsUnfinished)] = "true";
  changes[std::string(metadata::kKeepsUnfinishedForNow)] = "true";
  const Task<> changing =
      kafka_client::change_settings(client, kafka_client::SettingsOf::kTopic, topic, changes, only_checks);
  Outcome<> changed = co_await attempt(changing);
  if (!changed) changed.error().message += " A subscription needs retention.unfinished=true on its topic.";
  co_await std::move(changed);
}

// A restart with another log.cleanup.policy would compact a topic that has no policy of its own.
Task<> store_cleanup_policy(Client& client, const std::string& topic) {
  const auto stored = co_await kafka_client::read_settings(client, kafka_client::SettingsOf::kTopic, topic);
  SettingChanges changes;
  changes["cleanup.policy"] = kafka_client::values_of(stored)["cleanup.policy"];
  co_await kafka_client::change_settings(client, kafka_client::SettingsOf::kTopic, topic, changes);
}

Task<Answer> put_subscription(Call& call) {
  const json::value body = co_await call.json_body("start tries backoff_ms backoff_max_ms lock_ms ordered");
  std::string error;
  const JsonFields fields(body, error);
  const SettingChanges settings = subscription_settings_in(fields);
  // For a queue, null means unlimited.
  if (body.get_object().contains("tries") && !fields.has("tries")) fields.reject("tries", "a number");
  const std::string start(fields.has("start") ? fields.text("start") : "earliest");
  if (start != "earliest" && start != "latest") fields.reject("start", "earliest or latest");
  co_await check_body(error);
  call.change = json_text(body);
  const kafka_client::QueueName name = co_await subscription_named(call.arguments[0], call.arguments[1]);
  Client& client = *call.client;
  // This fails unless the user may describe the topic.
  co_await client.current_topic(name.topic);
  const AppliedTopic topic = co_await applied_topic(client, name.topic);
  const AppliedTopic namesake = co_await applied_topic(client, name.group);
  co_await check_subscribed_topic(name, topic, namesake);
  // The setting comes last, because a topic that has it and has no group deletes nothing.
  if (!topic.settings->queue.keeps_unfinished) co_await keep_unfinished_events(client, name.topic, true);
  co_await kafka_client::declare_subscription(client, name, start, settings);
  // The deletion of another subscription may have removed the setting meanwhile.
  const AppliedTopic held = co_await applied_topic(client, name.topic);
  // The brokers refuse such changes only from now on.
  if (held.settings) co_await check_subscribed_topic(name, held, namesake);
  if (held.settings && !held.settings->queue.keeps_unfinished)
    co_await keep_unfinished_events(client, name.topic, false);
  if (held.settings && !held.configs.contains("cleanup.policy")) {
    const Task<> storing = store_cleanup_policy(client, name.topic);
    const Outcome<> stored = co_await attempt(storing);
    // A user who may only read can subscribe to a topic that has retention.unfinished.
    if (!stored && stored.error().passes()) co_await unexpected(stored.error());
  }
  co_return Answer(json::object{{"group", name.group}});
}

Task<Answer> show_subscription(Call& call) {
  const kafka_client::QueueName name = co_await subscription_named(call.arguments[0], call.arguments[1]);
  co_await call.client->current_topic(name.topic);
  const auto found = co_await kafka_client::find_subscription(*call.client, name.group);
  if (!found)
    co_await refuse(
        Code::kNotFound,
        fmt::format("There is no subscription '{}', or this user may not describe its group.", name.group));
  if (!found->counts)
    co_await refuse(
        Code::kUnavailable,
        fmt::format("The subscription '{}' cannot be looked up, because a leader of its topic does not "
                    "answer. Try again.",
                    name.group));
  co_return Answer(kafka_client::subscription_json(*found));
}

}  // namespace

void add_subscription_route(Routes& routes) {
  routes.add({"GET", "/api/topics/{}/subscriptions/{}", Effect::kReads, "", show_subscription});
  routes.add({"PUT", "/api/topics/{}/subscriptions/{}", Effect::kChanges, "", put_subscription});
}

}  // namespace kontiki::gateway
