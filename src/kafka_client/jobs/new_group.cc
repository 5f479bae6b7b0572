#include "kafka_client/jobs/new_group.h"

#include "kafka/messages/alter_share_group_offsets.h"
#include "kafka_client/jobs/queues.h"
#include "kafka_client/offsets.h"
#include "kafka_client/settings.h"
#include "metadata/settings/group_configs.h"
#include "metadata/settings/topic_configs.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <utility>

namespace kontiki::kafka_client {
namespace {

constexpr std::string_view kShareStart = "share.auto.offset.reset";
constexpr std::string_view kShareIsolation = "share.isolation.level";
constexpr std::string_view kCopiesRecords = "errors.deadletterqueue.copy.record.enable";
constexpr std::string_view kWithoutLetters = "needs dead letters, or it drops a message after the last try";
constexpr std::size_t kLetterGroupBytesMax = 200;
// Without a back-off, a short outage would use up the tries of all events.
constexpr std::array<std::pair<std::string_view, std::string_view>, 3> kSubscriptionDefaults{
    {{kShareIsolation, "read_committed"},
     {"share.release.backoff.mode", "exponential"},
     {"share.release.backoff.ms", "10000"}}};

const Setting* setting_named(const std::vector<Setting>& all, std::string_view name) {
  const auto found = std::ranges::find(all, name, &Setting::name);
  return found == all.end() ? nullptr : &*found;
}

std::string value_named(const std::vector<Setting>& all, std::string_view name) {
  const Setting* setting = setting_named(all, name);
  return setting == nullptr ? "" : setting->value.value_or("");
}

// Kafka lacks some of the settings.
bool is_unset(const std::vector<Setting>& all, std::string_view name) {
  const Setting* setting = setting_named(all, name);
  return setting != nullptr && !is_own(*setting);
}

// The name of a group may hold characters that a topic's may not.
std::string letter_topic_for(const QueueName& queue) {
  const bool fits =
      queue.group.size() <= kLetterGroupBytesMax && std::ranges::all_of(queue.group, [](char one) {
        return std::isalnum(static_cast<unsigned char>(one)) != 0 || one == '.' || one == '_' || one == '-';
      });
  return "dlq." + (fits ? queue.group : queue.topic);
}

// Each leader goes by its own copy of the settings.
Task<> change_everywhere(Client& client, const std::string& group, SettingChanges changes) {
  auto step = [&] { return change_settings(client, SettingsOf::kGroup, group, changes); };
  co_await client.insist(step);
  for (const auto& change : changes)
    co_await await_setting(client, SettingsOf::kGroup, group, change.first, change.second.value_or(""));
}

Task<> change_one(Client& client, const std::string& group, std::string_view name, const std::string& value) {
  return change_everywhere(client, group, {{std::string(name), value}});
}

Task<> give_dead_letters(Client& client, const std::string& group, const std::string& name,
                         bool sets_copies) {
  SettingChanges changes;
  if (sets_copies) changes[std::string(kCopiesRecords)] = "true";
  // A user who may not change the group leaves no topic behind.
  co_await change_settings(client, SettingsOf::kGroup, group, changes, true);
  NewTopic topic;
  topic.name = name;
  topic.partitions = 1;
  topic.settings[std::string(metadata::kTakesDeadLetters)] = "true";
  const Task<NewTopic> creating = create_topic(client, topic);
  const auto created = co_await attempt(creating);
  if (!created && created.error().code != Code::kTopicExists) co_await unexpected(created.error());
  changes[std::string(metadata::kDeadLetterTopic)] = name;
  co_await change_everywhere(client, group, changes);
}

Task<std::int64_t> count_begun_partitions(Client& client, const QueueName& name) {
  const Task<GroupOffsets> asking = offsets_of_group(client, name.group, true);
  const auto offsets = co_await attempt(asking);
  if (!offsets && offsets.error().code != Code::kNoGroup) co_await unexpected(offsets.error());
  if (!offsets) co_return 0;
  const auto has_begun = [&name](const auto& one) {
    return one.first.topic == name.topic && one.second.offset >= 0;
  };
  co_return std::ranges::count_if(*offsets, has_begun);
}

// The request names no partition, so a repeat moves no offset. Each leader begins the group by its settings. A group
// without a start begins at the oldest record.
Task<> hold_topic_for(Client& client, const QueueName& name, std::string_view kind) {
  kafka::AlterShareGroupOffsetsRequest request;
  request.group_id = name.group;
  request.topics.emplace_back().topic_name = name.topic;
  const std::string action = fmt::format("create the {} '{}'", kind, name.group);
  const Need need(AclOperation::kRead, name.topic, name.group);
  auto step = [&]() -> Task<> {
    const std::int32_t coordinator = co_await client.coordinator_of(name.group);
    const auto response = co_await client.call(coordinator, request);
    co_await check(response.error_code, action, response.error_message);
    // Only partitions have an error code. A refused topic lacks its id.
    for (const auto& topic : response.responses)
      if (topic.topic_id == TopicId())
        co_await client.check_needing(kafka::ErrorCode::kTopicAuthorizationFailed, action, need);
  };
  co_await client.insist(step);
}

// The result is false for Kafka.
Task<bool> hold_from_oldest(Client& client, const QueueName& name) {
  if (!co_await client.is_kontiki()) co_return false;
  const Task<> holding = hold_topic_for(client, name, "share group");
  const auto held = co_await attempt(holding);
  // A member that has joined meanwhile begins the group.
  if (!held && held.error().error != kafka::ErrorCode::kNonEmptyGroup) co_await unexpected(held.error());
  co_return true;
}

Task<> begin_in_each_partition(Client& client, const QueueName& name, std::string_view kind,
                               std::int64_t begun) {
  const TopicRef topic = co_await client.topic(name.topic);
  if (begun >= std::ssize(topic->partitions)) co_return;
  if (begun == 0) co_await hold_topic_for(client, name, kind);
  const std::string action = fmt::format("begin the {} '{}' in each partition", kind, name.group);
  auto step = [&]() -> Task<> {
    const std::int64_t count = co_await count_begun_partitions(client, name);
    if (count < std::ssize(topic->partitions)) co_await check(kafka::ErrorCode::kRequestTimedOut, action);
  };
  co_await client.insist(step);
}

// The coordinator then lists the group, and refuses a name that another kind of group has. The result is false if the
// group has members.
Task<bool> claim_share_group(Client& client, const std::string& group) {
  const GroupOffsets none;
  const Task<> making = set_share_offsets(client, group, none);
  const auto made = co_await attempt(making);
  if (!made && made.error().error != kafka::ErrorCode::kNonEmptyGroup) co_await unexpected(made.error());
  co_return made.has_value();
}

// An outage stays as it is, so that the caller tries again.
Outcome<> refuse_new_group(const QueueName& queue, const Problem& problem, std::string_view harm) {
  if (problem.passes()) return unexpected(problem);
  const std::string advice =
      problem.code == Code::kForbidden
          ? fmt::format("Let an administrator run `kontiki group create {} --topic {}`.", queue.group,
                        queue.topic)
          : fmt::format("Name another topic, or none, with `kontiki group alter {} --set {}=NAME`.",
                        queue.group, metadata::kDeadLetterTopic);
  return refuse(problem.code, fmt::format("The new share group '{}' {}. {} {}", queue.group, harm,
                                          problem.message, advice));
}

}  // namespace

Task<NewGroup> set_up_group(Client& client, const QueueName& queue, std::optional<std::string> start) {
  NewGroup made;
  auto step = [&] { return read_settings(client, client.home(), SettingsOf::kGroup, queue.group); };
  const auto reading = client.insist(step);
  const auto stored = co_await attempt(reading);
  if (!stored && stored.error().code != Code::kForbidden) co_await unexpected(stored.error());
  if (!stored) {
    made.is_complete = false;
    const std::string_view harm = start ? "cannot be told where to start" : kWithoutLetters;
    made.start_refusal = refuse_new_group(queue, stored.error(), harm).error();
    co_return made;
  }

  made.start = value_named(*stored, kShareStart);
  const std::string wanted = start.value_or(is_unset(*stored, kShareStart) ? "earliest" : made.start);
  if (wanted != made.start) {
    const Task<> starting = change_one(client, queue.group, kShareStart, wanted);
    const auto started = co_await attempt(starting);
    if (!started && started.error().code != Code::kForbidden) co_await unexpected(started.error());
    if (started) made.start = wanted;
    if (!started) made.start_refusal = started.error();
    if (!started) made.is_complete = false;
  }
  made.dead_letter_topic = value_named(*stored, metadata::kDeadLetterTopic);
  if (is_unset(*stored, metadata::kDeadLetterTopic) && made.dead_letter_topic.empty()) {
    const std::string name = letter_topic_for(queue);
    const Task<> giving = give_dead_letters(client, queue.group, name, is_unset(*stored, kCopiesRecords));
    const auto given = co_await attempt(giving);
    if (!given) co_await refuse_new_group(queue, given.error(), kWithoutLetters);
    made.dead_letter_topic = name;
  }
  if (is_unset(*stored, kShareIsolation)) {
    const Task<> isolating = change_one(client, queue.group, kShareIsolation, "read_committed");
    const auto isolated = co_await attempt(isolating);
    if (!isolated && isolated.error().code != Code::kForbidden) co_await unexpected(isolated.error());
    const bool is_kontiki = co_await client.is_kontiki();
    if (!isolated && !is_kontiki) co_await unexpected(isolated.error());
    if (!isolated) made.is_complete = false;
  }
  co_return made;
}

Task<> prepare_group(Client& client, const QueueName& queue) {
  const Task<GroupOffsets> asking = offsets_of_group(client, queue.group, true);
  const auto begun = co_await attempt(asking);
  if (!begun && begun.error().code != Code::kNoGroup) co_await unexpected(begun.error());
  const bool is_free = co_await claim_share_group(client, queue.group);
  const auto is_of_topic = [&queue](const auto& one) { return one.first.topic == queue.topic; };
  if (!is_free || (begun && std::ranges::any_of(*begun, is_of_topic))) co_return;
  const auto rules = co_await rules_of_topic(client, queue.topic);
  if (rules) co_return;
  // A group that has begun its other topics at the oldest record does so here too.
  if (begun && !begun->empty()) {
    co_await hold_from_oldest(client, queue);
    co_return;
  }
  const NewGroup group = co_await set_up_group(client, queue, std::nullopt);
  if (group.is_complete) co_return;
  // The brokers check and complete the settings that this user may not read or change.
  const Task<bool> holding = hold_from_oldest(client, queue);
  const Outcome<bool> held = co_await attempt(holding);
  if (!held && held.error().code != Code::kForbidden) co_await unexpected(held.error());
  if (!held.value_or(false) && group.start_refusal) co_await unexpected(*group.start_refusal);
  if (!held) co_await unexpected(held.error());
}

Task<NewGroup> declare_group(Client& client, const QueueName& queue) {
  co_await client.require_kontiki("create a share group");
  co_await client.current_topic(queue.topic);
  const auto rules = co_await rules_of_topic(client, queue.topic);
  if (rules)
    co_await refuse(
        Code::kConflict,
        fmt::format("'{}' is a queue. Its groups follow its settings, and their first take creates them.",
                    queue.topic));
  co_await claim_share_group(client, queue.group);
  const std::int64_t begun = co_await count_begun_partitions(client, queue);
  const NewGroup made = co_await set_up_group(client, queue, std::nullopt);
  if (made.start_refusal) co_await unexpected(*made.start_refusal);
  co_await begin_in_each_partition(client, queue, "share group", begun);
  co_return made;
}

Task<> declare_subscription(Client& client, const QueueName& name, const std::string& start,
                            SettingChanges wanted) {
  co_await client.current_topic(name.topic);
  const std::int64_t begun = co_await count_begun_partitions(client, name);
  const std::vector<Setting> stored = co_await read_settings(client, SettingsOf::kGroup, name.group);
  if (begun == 0) wanted[std::string(kShareStart)] = start;
  for (const auto& one : kSubscriptionDefaults)
    if (is_unset(stored, one.first)) wanted.emplace(one.first, one.second);
  std::erase_if(wanted, [&stored](const auto& one) {
    return !is_unset(stored, one.first) && value_named(stored, one.first) == one.second;
  });
  if (!wanted.empty()) co_await change_everywhere(client, name.group, wanted);
  const std::string letters = letter_topic_for(name);
  if (is_unset(stored, metadata::kDeadLetterTopic))
    co_await give_dead_letters(client, name.group, letters, is_unset(stored, kCopiesRecords));
  co_await begin_in_each_partition(client, name, "subscription", begun);
}

Task<std::string> start_of_group(Client& client, const std::string& group) {
  const auto stored = co_await read_settings(client, client.home(), SettingsOf::kGroup, group);
  co_return value_named(stored, kShareStart);
}

Task<std::optional<metadata::QueueRules>> rules_of_topic(Client& client, const std::string& topic) {
  const Task<Queue> finding = find_queue(client, topic);
  const auto found = co_await attempt(finding);
  if (found) co_return found->rules;
  if (found.error().passes()) co_await unexpected(found.error());
  co_return std::nullopt;
}

Task<std::string> missing_dead_letter_topic(Client& client, const QueueName& queue) {
  const auto rules = co_await rules_of_topic(client, queue.topic);
  std::string name = rules ? rules->dead_letter_topic : "";
  if (!rules) {
    const auto of_group = co_await read_settings(client, client.home(), SettingsOf::kGroup, queue.group);
    name = value_named(of_group, metadata::kDeadLetterTopic);
  }
  if (name.empty()) co_return "";
  const Task<TopicRef> finding = client.current_topic(name);
  const auto found = co_await attempt(finding);
  co_return !found && found.error().code == Code::kNoTopic ? name : "";
}

}  // namespace kontiki::kafka_client
