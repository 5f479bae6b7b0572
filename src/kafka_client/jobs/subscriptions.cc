#include "kafka_client/jobs/subscriptions.h"

#include "kafka/dead_letter.h"
#include "kafka_client/jobs/group_workers.h"
#include "kafka_client/mirrors/queue_state.h"
#include "kafka_client/sentences.h"
#include "metadata/settings/group_configs.h"
#include "metadata/subscriptions.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::kafka_client {
namespace {

constexpr std::size_t kSubscriptionsAtOnce = 8;
constexpr std::string_view kLettersOfSubscription = "dlq.";

// The value is none if the user may not read it.
Task<std::optional<std::string>> setting_if_shown(Client& client, SettingsOf kind, const std::string& owner,
                                                  std::string_view name) {
  const auto reading = read_settings(client, kind, owner);
  auto settings = co_await attempt(reading);
  if (!settings && settings.error().code == Code::kForbidden) co_return std::nullopt;
  const std::vector<Setting> all = co_await std::move(settings);
  co_return values_of(all)[std::string(name)];
}

// This spares the requests for the groups of queues and redrives.
bool may_be_subscription(const Group& group) {
  const auto is_own = [&group](const auto& one) {
    return metadata::is_subscription_name(group.name, one.first.topic);
  };
  return group.is_share() && !group.name.starts_with(kafka::kRedriveGroupPrefix) &&
         (group.offsets.empty() || std::ranges::any_of(group.offsets, is_own));
}

// A subscription of version 0.6.0 has not marked its hold as temporary.
Task<std::string> lasting_hold_warning(Client& client, const std::string& topic) {
  const std::vector<std::string> readers = co_await share_groups_of(client, topic);
  if (readers.size() != 1) co_return "";
  const auto reading = read_settings(client, SettingsOf::kTopic, topic);
  const std::vector<Setting> settings = co_await reading;
  auto values = values_of(settings);
  if (values[std::string(metadata::kKeepsUnfinished)] != "true" ||
      values[std::string(metadata::kKeepsUnfinishedForNow)] == "true")
    co_return "";
  co_return fmt::format(
      "Without a subscription, the topic '{0}' deletes nothing. "
      "`kontiki topic alter {0} --set retention.unfinished=false` ends that.",
      topic);
}

// The brokers cannot tell the worker of a long job from one that has left its locks behind.
Task<std::string> locks_warning(Client& client, const std::string& group) {
  if (!co_await client.is_kontiki()) co_return "";
  const GroupOffsets offsets = co_await offsets_of_group(client, group, true);
  std::vector<TopicPartition> partitions;
  for (const auto& one : offsets) partitions.push_back(one.first);
  const ShareRecords records = co_await describe_share_records(client, group, partitions, 0);
  std::int64_t locked = 0;
  for (const auto& one : records) locked += one.second.locked;
  if (locked == 0) co_return "";
  co_return fmt::format(
      "Workers of the share group {} hold messages ({}). If one of them still runs, its next take creates the "
      "group again, and finished messages may run a second time.",
      group, locked);
}

Task<std::string> find_redrive_warning(Client& client, const std::string& letter_topic) {
  if (!letter_topic.starts_with(kLettersOfSubscription)) co_return "";
  const std::string name = letter_topic.substr(kLettersOfSubscription.size());
  const auto subscription = co_await find_subscription(client, name);
  const std::string origin = subscription ? subscription->topic : name;
  const std::string any_name;
  const std::vector<Group> groups = co_await list_groups(client, any_name);
  const auto is_here = [&origin](const auto& one) { return one.first.topic == origin; };
  std::vector<std::string> consumers;
  for (const Group& group : groups)
    if (!group.is_share() && std::ranges::any_of(group.offsets, is_here)) consumers.push_back(group.name);
  if (consumers.empty()) co_return "";
  co_return fmt::format(
      "These consumer groups also read the topic '{}', so they get each redriven event a second time: {}. "
      "They can skip messages with the header __dlq.redrive.group.",
      origin, some_names(consumers));
}

Task<std::string> warning_or_nothing(Task<std::string> finding) {
  const Outcome<std::string> found = co_await attempt(finding);
  co_return found.value_or("");
}

}  // namespace

Task<std::optional<Subscription>> find_subscription(Client& client, const std::string& group) {
  Queue topic;
  topic.name = metadata::topic_of_subscription(group);
  if (!metadata::is_subscription_name(group, topic.name)) co_return std::nullopt;
  if (!co_await client.is_kontiki()) co_return std::nullopt;
  topic.rules.dead_letter_topic = std::string(kLettersOfSubscription) + group;
  const Task<JobCounts> counting = count_jobs_of_group(client, topic, group);
  Outcome<JobCounts> counts = co_await attempt(counting);
  if (counts && counts->letter_topic && counts->letter_topic != topic.rules.dead_letter_topic) {
    topic.rules.dead_letter_topic = *counts->letter_topic;
    const Task<JobCounts> counting_again = count_jobs_of_group(client, topic, group);
    counts = co_await attempt(counting_again);
  }
  if (counts ? !counts->letter_topic : !counts.error().passes()) co_return std::nullopt;
  Subscription found;
  found.topic = topic.name;
  if (counts) found.counts = std::move(*counts);
  co_return found;
}

Task<std::vector<std::optional<Subscription>>> find_subscriptions(Client& client,
                                                                  std::span<const Group> groups) {
  std::vector<std::optional<Subscription>> all(groups.size());
  for (std::size_t next = 0; next < groups.size();) {
    std::vector<std::pair<std::size_t, Task<std::optional<Subscription>>>> asked;
    for (; next < groups.size() && asked.size() < kSubscriptionsAtOnce; ++next)
      if (may_be_subscription(groups[next]))
        asked.emplace_back(next, find_subscription(client, groups[next].name));
    for (const auto& one : asked) all[one.first] = co_await one.second;
  }
  co_return all;
}

records::json::object subscription_json(const Subscription& subscription) {
  const JobCounts counts =
      subscription.counts.value_or(JobCounts{.ready = -1, .locked = -1, .waiting = -1, .dead = -1});
  const bool is_counted = std::min({counts.ready, counts.locked, counts.waiting}) >= 0;
  records::json::object shown{
      {"topic", subscription.topic},
      {"dead_letters", nullptr},
      {"ready", records::number_json(counts.ready)},
      {"locked", records::number_json(counts.locked)},
      {"waiting", records::number_json(counts.waiting)},
      {"backlog", records::number_json(is_counted ? counts.ready + counts.locked + counts.waiting : -1)},
      {"retrying", records::number_json(counts.retrying())},
      {"dead", records::number_json(counts.dead)},
      {"succeeded", records::number_json(counts.succeeded)},
      {"failed", records::number_json(counts.failed)},
      {"has_workers", nullptr},
      {"workers", nullptr}};
  if (counts.letter_topic && !counts.letter_topic->empty()) shown["dead_letters"] = *counts.letter_topic;
  if (counts.has_workers) shown["has_workers"] = *counts.has_workers;
  if (subscription.counts) shown["workers"] = workers_json(counts.workers);
  return shown;
}

Task<std::vector<std::string>> share_groups_of(Client& client, const std::string& topic) {
  if (!co_await client.is_kontiki()) co_return std::vector<std::string>();
  const std::vector<std::string> names(1, topic);
  TiesByTopic ties = co_await describe_ties(client, names);
  co_return std::move(ties[topic].readers);
}

Task<std::vector<std::string>> letter_topics_of_subscriptions(Client& client, const std::string& topic) {
  const std::vector<std::string> readers = co_await share_groups_of(client, topic);
  std::vector<std::string> topics;
  for (const std::string& group : readers) {
    if (!metadata::is_subscription_name(group, topic)) continue;
    const auto named =
        co_await setting_if_shown(client, SettingsOf::kGroup, group, metadata::kDeadLetterTopic);
    if (!named || !named->empty())
      topics.push_back(named.value_or(std::string(kLettersOfSubscription) + group));
  }
  co_return topics;
}

Task<std::string> subscription_deletion_warning(Client& client, const std::string& group) {
  const auto finding = find_subscription(client, group);
  const auto outcome = co_await attempt(finding);
  const std::optional<Subscription> found = outcome.value_or(std::nullopt);
  if (!found) {
    const Task<std::string> counting = warning_or_nothing(locks_warning(client, group));
    co_return co_await counting;
  }
  const Task<std::string> asking = warning_or_nothing(lasting_hold_warning(client, found->topic));
  const std::string of_hold = co_await asking;
  if (!found->counts || found->counts->dead <= 0) co_return of_hold;
  co_return fmt::format(
      "The subscription {} has dead letters ({}). They stay in {}, but no alert counts them after its deletion, "
      "and no redrive reaches it.{}{}",
      group, found->counts->dead, found->counts->letter_topic.value_or(""), of_hold.empty() ? "" : " ",
      of_hold);
}

Task<std::string> redrive_warning(Client& client, const std::string& letter_topic) {
  return warning_or_nothing(find_redrive_warning(client, letter_topic));
}

}  // namespace kontiki::kafka_client
