// Finds, creates and changes queues.
#include "kafka_client/jobs/queues.h"

#include "kafka_client/jobs/held_jobs.h"
#include "kafka_client/jobs/unfinished_restore.h"
#include "kafka_client/offsets.h"
#include "metadata/names.h"
#include "metadata/settings/queue_configs.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::kafka_client {
namespace {

constexpr std::size_t kRulesAtOnce = 500;  // topics in one request
constexpr std::int64_t kSpreadRulesUs = 2 * kSecondUs;

using RulesByTopic = std::map<std::string, metadata::QueueRules>;

// Of those that are queues, as the broker `node` knows them. A topic that is gone or forbidden is left out.
Task<RulesByTopic> rules_at(Client& client, std::int32_t node, std::span<const TopicRef> topics) {
  std::vector<std::string> keys;
  for (const metadata::TopicConfig& rule : metadata::queue_rule_configs()) keys.emplace_back(rule.name);
  kafka::DescribeConfigsRequest request;
  for (const TopicRef& topic : topics)
    request.resources.push_back({static_cast<std::int8_t>(SettingsOf::kTopic), *topic->name, keys});
  const auto response = co_await client.call(node, request);
  RulesByTopic found;
  for (const auto& result : response.results) {
    if (result.error_code == kafka::ErrorCode::kUnknownTopicOrPartition ||
        result.error_code == kafka::ErrorCode::kTopicAuthorizationFailed)
      continue;
    co_await check(result.error_code, fmt::format("read the settings of '{}'", result.resource_name),
                   result.error_message);
    if (auto rules = metadata::queue_rules(own_values_of(result.configs)))
      found[result.resource_name] = std::move(*rules);
  }
  co_return found;
}

Queue queue_of(const TopicRef& topic, metadata::QueueRules rules) {
  return {*topic->name, static_cast<std::int32_t>(topic->partitions.size()), std::move(rules)};
}

// So that a queue hands out no further job when `pause` returns. A leader that does not answer learns it later.
Task<> await_leaders(Client& client, const Queue& queue) {
  const TopicRef topic = co_await client.topic(queue.name);
  const std::vector<TopicRef> topics(1, topic);
  const auto partitions = partitions_of(*topic);
  const auto led = co_await client.by_leader(partitions);
  const std::int64_t deadline_us = client.loop().now_us() + kSpreadRulesUs;
  for (const auto& one : led)
    while (client.loop().now_us() < deadline_us) {
      const auto asking = rules_at(client, one.first, topics);
      auto known = co_await attempt(asking);
      if (!known || (known->contains(queue.name) && known->at(queue.name) == queue.rules)) break;
      co_await client.loop().pause(5 * kMillisecondUs);
    }
}

// Lets the coordinator list the queue's group before a worker comes, and finds a consumer group of that name.
Task<> claim_group(Client& client, const std::string& name) {
  const GroupOffsets none;
  const Task<> claiming = set_share_offsets(client, name, none);
  Outcome<> claimed = co_await attempt(claiming);
  // The queue works without it, so a user needs no right on the group.
  if (claimed || claimed.error().error == kafka::ErrorCode::kNonEmptyGroup ||
      claimed.error().code == Code::kForbidden)
    co_return;
  if (claimed.error().error == kafka::ErrorCode::kGroupIdNotFound)
    co_await refuse(
        Code::kConflict,
        fmt::format("A consumer group has the name '{0}', which the queue needs for its workers. Choose "
                    "another name, or delete that group with `kontiki group delete {0}`.",
                    name));
  co_await std::move(claimed);
}

// settings_of() lifts retention.ms in favour of the time for finished jobs. Where it also ends unfinished jobs, it stays.
Task<> keep_expiry(Client& client, const std::string& name, const QueueChange& change,
                   SettingChanges& settings) {
  if (!settings.contains("retention.ms") || change.settings.contains("retention.ms")) co_return;
  const std::vector<Setting> current = co_await read_settings(client, SettingsOf::kTopic, name);
  SettingValues own = own_values_of(current);
  for (const auto& [setting, value] : change.settings)
    own[setting] = metadata::tidy_topic_config(setting, value.value_or(""));
  if (own["retention.unfinished"] != "false") co_return;
  settings.erase("retention.ms");
  const std::int64_t expiry_ms = std::stoll(values_of(current).at("retention.ms"));
  const std::int64_t keep_ms =
      std::stoll(settings.at(std::string(metadata::kRetentionFinished)).value_or("-1"));
  if (expiry_ms >= 0 && (keep_ms < 0 || keep_ms > expiry_ms))
    co_await refuse(
        Code::kBadRequest,
        fmt::format(
            "The queue '{}' cannot keep finished jobs that long, because all of its jobs expire after "
            "{} ms. Raise retention.ms first, which is MessageRetentionPeriod in SQS.",
            name, expiry_ms));
}

// Checks all before it changes anything.
Task<Queue> change_topic(Client& client, const std::string& name, const QueueChange& change, bool adopts) {
  SettingChanges settings = co_await settings_of(change);
  if (adopts) settings[std::string(metadata::kQueueEnable)] = "true";
  const TopicRef topic = co_await client.current_topic(name);
  co_await keep_expiry(client, name, change, settings);
  const bool grows = change.partitions && *change.partitions != std::ssize(topic->partitions);
  if (grows && (settings.contains(std::string(metadata::kQueueOrdered)) ||
                settings.contains(std::string(metadata::kQueueUnique)) ||
                settings.contains(std::string(metadata::kQueueUniqueUntil))))
    co_await refuse(
        Code::kBadRequest,
        "Order and uniqueness depend on the partitions. Change the partitions in a step of their own.");
  metadata::Configs wanted{{std::string(metadata::kQueueEnable), "true"}};
  for (const auto& [setting, value] : settings)
    if (value) wanted.emplace(setting, metadata::tidy_topic_config(setting, *value));
  const metadata::QueueRules rules = *metadata::queue_rules(wanted);
  const std::string_view limit = rules.has_priorities ? metadata::kQueuePriorities
                                 : rules.has_batches  ? metadata::kQueueBatches
                                                      : rules.first_limit();
  if (grows && !limit.empty())
    co_await refuse(Code::kBadRequest,
                    fmt::format("{} needs a queue of one partition. Leave it or the partitions out.", limit));
  if (!settings.empty() && (grows || adopts || change.is_dry_run))
    co_await change_settings(client, SettingsOf::kTopic, name, settings, true);
  if (change.is_dry_run) co_return queue_of(topic, rules);
  if (adopts) co_await claim_group(client, name);
  if (grows) co_await grow_topic(client, name, *change.partitions);
  if (!settings.empty()) co_await change_settings(client, SettingsOf::kTopic, name, settings);
  const Queue queue = co_await find_queue(client, name);
  co_await await_leaders(client, queue);
  if (rules.is_paused) co_await outwait_held_jobs(client);
  co_return queue;
}

Task<> refuse_existing(Client& client, const std::string& name, bool adopts) {
  const auto finding = find_queue(client, name);
  const auto found = co_await attempt(finding);
  if (found) co_await refuse(Code::kTopicExists, fmt::format("The queue '{}' exists already.", name));
  // The topic does not know yet which of its jobs are finished, so an adoption would run all again.
  co_await refuse_unfinished_restore(client, name, Code::kTopicExists);
  if (!adopts)
    co_await refuse(
        Code::kTopicExists,
        fmt::format("A topic has the name '{0}'. `kontiki queue create {0} --adopt` makes it a queue.",
                    name));
}

}  // namespace

Outcome<SettingChanges> settings_of(const QueueChange& change) {
  SettingChanges settings = change.rules;
  if (settings.contains(std::string(metadata::kRetentionFinished)))
    settings["retention.ms"] = "-1";  // it would end finished jobs sooner
  for (const auto& [name, value] : change.settings)
    if (!settings.emplace(name, value).second || name == metadata::kQueueEnable)
      return refuse(Code::kBadRequest,
                    fmt::format("The setting {} follows from the other choices. Leave it out.", name));
  return settings;
}

Task<Queue> create_queue(Client& client, const NewQueue& wanted) {
  if (wanted.adopts) {
    if (wanted.replication_factor >= 0)
      co_await refuse(Code::kBadRequest,
                      "An adopted topic keeps its replicas. `kontiki topic reassign` changes them.");
    co_await refuse_existing(client, wanted.name, true);
    co_return co_await change_topic(client, wanted.name, wanted.change, true);
  }
  NewTopic topic;
  topic.name = wanted.name;
  topic.partitions = wanted.change.partitions.value_or(1);
  topic.replication_factor = wanted.replication_factor;
  topic.settings = co_await settings_of(wanted.change);
  topic.settings[std::string(metadata::kQueueEnable)] = "true";
  topic.only_checks = true;
  const auto checking = create_topic(client, topic);
  auto checked = co_await attempt(checking);
  if (!checked && checked.error().code == Code::kTopicExists)
    co_await refuse_existing(client, wanted.name, false);
  co_await std::move(checked);
  if (!wanted.change.is_dry_run) {
    co_await claim_group(client, wanted.name);
    topic.only_checks = false;
    co_await create_topic(client, topic);
    client.forget_topics();
    const auto finding = find_queue(client, wanted.name);
    if (auto found = co_await attempt(finding)) co_return std::move(*found);
  }
  // The right to create a topic does not include the right to describe it. The answer then follows from the request.
  metadata::Configs configs{
      {std::string(metadata::kQueueDeadLetters), metadata::own_dead_letter_topic(topic.name)}};
  for (const auto& [name, value] : topic.settings)
    configs[name] = metadata::tidy_topic_config(name, value.value_or(""));
  Queue made{topic.name, topic.partitions, *metadata::queue_rules(configs)};
  co_return made;
}

Task<Queue> alter_queue(Client& client, const std::string& name, const QueueChange& change) {
  const Queue before = co_await find_queue(client, name);
  const Queue after = co_await change_topic(client, name, change, false);
  co_return change.is_dry_run ? before : after;
}

Task<Queue> set_paused(Client& client, const std::string& name, bool is_paused) {
  QueueChange change;
  change.rules[std::string(metadata::kQueuePaused)] = is_paused ? "true" : "false";
  co_return co_await alter_queue(client, name, change);
}

Task<Queue> find_queue(Client& client, const std::string& name) {
  const auto finding = client.current_topic(name);
  auto topic = co_await attempt(finding);
  if (!topic && topic.error().code == Code::kNoTopic)
    co_await refuse(Code::kNoTopic, fmt::format("The queue '{}' does not exist.", name));
  const TopicRef found = co_await std::move(topic);
  const std::vector<TopicRef> topics(1, found);
  RulesByTopic rules = co_await rules_at(client, client.home(), topics);
  if (rules.empty()) co_await refuse_unfinished_restore(client, name, Code::kNoTopic);
  if (rules.empty())
    co_await refuse(
        Code::kNoTopic,
        fmt::format("The topic '{0}' is not a queue. `kontiki queue create {0} --adopt` makes it one.",
                    name));
  co_return queue_of(found, std::move(rules.begin()->second));
}

Task<std::vector<Queue>> find_queues(Client& client) {
  std::vector<TopicRef> topics = co_await client.all_topics();
  std::erase_if(topics, [](const TopicRef& topic) {
    return !topic->name || metadata::is_internal_topic(*topic->name);
  });
  std::vector<Queue> queues;
  for (std::size_t first = 0; first < topics.size(); first += kRulesAtOnce) {
    const auto part =
        std::span<const TopicRef>(topics).subspan(first, std::min(kRulesAtOnce, topics.size() - first));
    const RulesByTopic rules = co_await rules_at(client, client.home(), part);
    for (const TopicRef& topic : part)
      if (const auto found = rules.find(*topic->name); found != rules.end())
        queues.push_back(queue_of(topic, found->second));
  }
  std::ranges::sort(queues, {}, &Queue::name);
  co_return queues;
}

}  // namespace kontiki::kafka_client
