#include "kafka_client/warnings.h"

#include "kafka/dead_letter.h"
#include "kafka_client/jobs/letters.h"
#include "kafka_client/jobs/schedules.h"
#include "kafka_client/jobs/subscriptions.h"
#include "kafka_client/mirrors/mirrors.h"
#include "metadata/settings/topic_configs.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <set>

namespace kontiki::kafka_client {
namespace {

Task<bool> is_known_queue(Client& client, const std::string& name) {
  const Task<Queue> finding = find_queue(client, name);
  const Outcome<Queue> found = co_await attempt(finding);
  co_return found.has_value();
}

Task<bool> is_known_topic(Client& client, const std::string& name) {
  const Task<TopicRef> finding = client.current_topic(name);
  const Outcome<TopicRef> found = co_await attempt(finding);
  co_return found.has_value();
}

Task<std::string> moved_subscription_warning(Client& client, const std::string& group) {
  const auto finding = find_subscription(client, group);
  const auto found = co_await attempt(finding);
  if (!found || !*found) co_return "";
  std::string text = fmt::format(
      "{} is a subscription. A move forward skips events that its service has not handled, and a move back "
      "makes it handle events again.",
      group);
  const std::optional<JobCounts>& counts = (*found)->counts;
  if (counts && (counts->locked > 0 || counts->has_workers == true))
    append_sentence(
        text, fmt::format("Its workers are running, and begin at once. They lose the locks of the events "
                          "that they hold ({}), which may then run twice at the same time.",
                          counts->locked));
  co_return text;
}

}  // namespace

Task<std::string> readers_warning(Client& client, const std::vector<std::string>& topics) {
  const std::string any_name;
  const auto listing = list_groups(client, any_name);
  const auto groups = co_await attempt(listing);
  if (!groups) co_return "";
  const std::set<std::string> deleted(topics.begin(), topics.end());
  const auto is_deleted = [&deleted](const TopicPartition& one) { return deleted.contains(one.topic); };
  const auto is_reading = [&](const Group::Member& one) {
    return std::ranges::any_of(one.partitions, is_deleted);
  };
  std::vector<std::string> readers;
  for (const Group& group : *groups) {
    if (group.is_share() &&
        (deleted.contains(group.name) || group.name.starts_with(kafka::kRedriveGroupPrefix)))
      continue;
    if (std::ranges::any_of(group.members, is_reading))
      readers.push_back(group.name + " (running)");
    else if (std::ranges::any_of(std::views::keys(group.offsets), is_deleted))
      readers.push_back(group.name);
  }
  if (readers.empty()) co_return "";
  co_return fmt::format(
      "These groups lose their positions, and the messages that they have not read yet: {}.",
      some_names(readers));
}

Task<std::string> topic_deletion_warning(Client& client, const std::string& topic) {
  std::string text = co_await schedules_warning(client, topic);
  const Task<std::string> asking = recopy_warning(client, topic);
  const Outcome<std::string> recopy = co_await attempt(asking);
  if (recopy) append_sentence(text, *recopy);
  co_return text;
}

Task<std::string> group_warning(Client& client, const std::string& group, GroupChange change) {
  if (group.starts_with(kafka::kRedriveGroupPrefix)) {
    const std::string topic = group.substr(kafka::kRedriveGroupPrefix.size());
    const bool exists = co_await is_known_topic(client, topic);
    if (!exists || change == GroupChange::kDelete) co_return "";
    co_return fmt::format(
        "{} remembers which dead letters of topic '{}' are done. A move forward drops letters, and a move "
        "back lets them be sent again.",
        group, topic);
  }
  // The brokers refuse to delete the group of a queue.
  if (change == GroupChange::kDelete) co_return co_await subscription_deletion_warning(client, group);
  const bool is_queue = co_await is_known_queue(client, group);
  if (!is_queue) co_return co_await moved_subscription_warning(client, group);
  co_return fmt::format(
      "{} is the group of a queue. A move forward finishes jobs that no worker has done, and a move back "
      "repeats jobs.",
      group);
}

Task<std::string> fifo_warning(Client& client, const std::string& topic, const SettingChanges& changes) {
  const auto ordered = changes.find(std::string(metadata::kQueueOrdered));
  if (!topic.ends_with(".fifo") || ordered == changes.end() ||
      metadata::tidy_topic_config(ordered->first, ordered->second.value_or("")) == "true")
    co_return "";
  const Task<Queue> finding = find_queue(client, topic);
  const Outcome<Queue> queue = co_await attempt(finding);
  if (!queue || !queue->rules.is_ordered) co_return "";
  co_return fmt::format(
      "without its order, {0} is no FIFO queue for SQS any more, and workers get the messages of one group at "
      "the same time. `kontiki queue alter {0} --ordered` makes it one again.",
      topic);
}

Task<std::string> new_queue_warning(Client& client, const NewQueue& wanted) {
  const SettingChanges settings = co_await settings_of(wanted.change);
  const auto named = settings.find(std::string(metadata::kQueueDeadLetters));
  std::string topic = metadata::own_dead_letter_topic(wanted.name);
  if (named != settings.end() && named->second) topic = *named->second;
  if (wanted.adopts || topic.empty()) co_return "";
  const bool exists = co_await is_known_topic(client, topic);
  if (!exists) co_return "";
  Letters letters(client, topic);
  const Task<> opening = letters.open();
  const Outcome<> opened = co_await attempt(opening);
  if (!opened || letters.offsets_left() == 0) co_return "";
  co_return fmt::format(
      "{0} already has dead letters ({1}), which count as those of the new queue. A redrive sends the letters "
      "of an earlier topic named {2} into this queue. `kontiki dlq list {0}` shows their origins, and "
      "`kontiki dlq drop {0}` drops them.",
      topic, letters.offsets_left(), wanted.name);
}

// A broker refuses a name that no rule covers, even of no topic.
Task<bool> may_hide_topics(Client& client) {
  const std::string probe = "kontiki-permission-probe";
  const Task<TopicRef> finding = client.current_topic(probe);
  const Outcome<TopicRef> found = co_await attempt(finding);
  co_return !found && found.error().code == Code::kForbidden;
}

}  // namespace kontiki::kafka_client
