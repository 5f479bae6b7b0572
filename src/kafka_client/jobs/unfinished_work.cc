#include "kafka_client/jobs/unfinished_work.h"

#include "kafka/dead_letter.h"
#include "kafka/messages/list_delayed.h"
#include "kafka_client/jobs/queues.h"
#include "kafka_client/jobs/share_records.h"
#include "kafka_client/mirrors/queue_state.h"
#include "kafka_client/removal.h"
#include "metadata/settings/topic_configs.h"
#include "metadata/subscriptions.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdint>
#include <set>
#include <utility>
#include <vector>

namespace kontiki::kafka_client {
namespace {

constexpr std::size_t kNamedLossesMax = 5;

// Those who may have work left in a topic.
struct WorkOwners {
  std::set<std::string> groups = {};  // with the group that remembers which letters are done
  bool delays = false;
  bool has_hidden_group = false;

  bool is_empty() const { return groups.empty() && !delays && !has_hidden_group; }
};

Task<WorkOwners> owners_of_work(Client& client, const std::string& topic) {
  WorkOwners owners;
  if (!co_await client.is_kontiki()) co_return owners;
  const std::vector<std::string> names(1, topic);
  const TiesByTopic found = co_await describe_ties(client, names);
  if (!found.contains(topic)) co_return owners;
  const kafka::TopicTies& ties = found.at(topic);
  owners.groups.insert(ties.readers.begin(), ties.readers.end());
  const Task<Queue> finding = find_queue(client, topic);
  const Outcome<Queue> queue = co_await attempt(finding);
  if (queue) {
    owners.groups.insert(topic);
    co_return owners;
  }
  if (queue.error().code != Code::kNoTopic) co_await unexpected(queue.error());
  const auto reading = read_settings(client, SettingsOf::kTopic, topic);
  const auto settings = co_await attempt(reading);
  if (!settings && settings.error().code != Code::kForbidden) co_await unexpected(settings.error());
  SettingValues values = settings ? values_of(*settings) : SettingValues();
  const bool takes_letters = settings ? values[std::string(metadata::kTakesDeadLetters)] == "true"
                                      : topic.starts_with(metadata::own_dead_letter_topic(""));
  if (takes_letters || !ties.senders.empty()) owners.groups.insert(kafka::redrive_group(topic));
  owners.delays = !values[std::string(metadata::kDeliveryTopic)].empty();
  // The brokers remove this setting with the topic's last share group.
  owners.has_hidden_group =
      ties.readers.empty() && values[std::string(metadata::kKeepsUnfinishedForNow)] == "true";
  co_return owners;
}

// Counts all unfinished messages of each partition in which one may lie before its end.
Task<std::int64_t> count_work_of_group(Client& client, const std::string& group, const Offsets& ends) {
  std::vector<TopicPartition> partitions;
  for (const auto& one : ends) partitions.push_back(one.first);
  const ShareRecords found = co_await describe_share_records(client, group, partitions, 0);
  const std::string action = fmt::format("count the unfinished messages of the group '{}'", group);
  std::int64_t count = 0;
  for (const auto& one : found) {
    const auto& counts = one.second;
    co_await client.check_needing(counts.error_code, action,
                                  Need(AclOperation::kDescribe, one.first.topic, group));
    // A job with a long delay may lie before the group's start.
    if (counts.delayed > 0 || first_unfinished(counts) < ends.at(one.first))
      count += counts.ready + counts.locked + counts.backing_off + counts.delayed +
               counts.dead_letters_pending + counts.moving_letters;
  }
  co_return count;
}

Task<std::int64_t> count_work_of_delays(Client& client, const Offsets& ends) {
  const std::string action = "count the waiting messages";
  std::int64_t count = 0;
  for (const auto& one : ends) {
    const kafka::ListDelayedRequest request{
        .topic = one.first.topic, .partition = one.first.partition, .records_max = 0};
    const auto page = co_await client.call_leader(one.first, request, Wait(request.timeout_ms));
    co_await client.check_needing(page.error_code, action, Need(AclOperation::kRead, one.first.topic));
    count += page.waiting + page.unread - page.unread_gaps;
  }
  co_return count;
}

// The result has phrases such as "open dead letters: 3".
Task<std::vector<std::string>> name_losses(Client& client, const std::string& topic, const WorkOwners& owners,
                                           const Offsets& ends) {
  std::vector<std::string> losses;
  if (owners.has_hidden_group)
    losses.emplace_back("events of a subscription that this user may not describe: unknown");
  for (const std::string& group : owners.groups) {
    if (losses.size() == kNamedLossesMax) break;
    auto step = [&] { return count_work_of_group(client, group, ends); };
    const std::int64_t count = co_await client.insist(step);
    if (count == 0) continue;
    if (group == topic)
      losses.push_back(fmt::format("unfinished jobs: {}", count));
    else if (group == kafka::redrive_group(topic))
      losses.push_back(fmt::format("open dead letters: {}", count));
    else
      losses.push_back(fmt::format("unfinished messages of the group '{}': {}", group, count));
  }
  if (!owners.delays) co_return losses;
  auto of_delays = [&] { return count_work_of_delays(client, ends); };
  const std::int64_t waiting = co_await client.insist(of_delays);
  if (waiting > 0) losses.push_back(fmt::format("messages that are not yet delivered: {}", waiting));
  co_return losses;
}

}  // namespace

Task<> refuse_loss_by_deletion(Client& client, const std::string& topic) {
  const Task<TopicRef> finding = client.current_topic(topic);
  const Outcome<TopicRef> found = co_await attempt(finding);
  if (!found && found.error().passes()) co_await unexpected(found.error());
  if (!found) co_return;
  Offsets ends;
  for (const TopicPartition& one : partitions_of(**found)) ends[one] = INT64_MAX;
  co_await refuse_loss_by_trim(client, topic, ends);
}

Task<> refuse_loss_by_trim(Client& client, const std::string& topic, const Offsets& ends) {
  const WorkOwners owners = co_await owners_of_work(client, topic);
  if (owners.is_empty()) co_return;
  // Force would not help a user who lacks the permission.
  const std::vector<std::string> names(1, topic);
  co_await check_may_delete(client, names);
  const Task<std::vector<std::string>> naming = name_losses(client, topic, owners, ends);
  const auto losses = co_await attempt(naming);
  if (!losses) {
    const Problem& problem = losses.error();
    co_await refuse(problem.code == Code::kForbidden ? Code::kForbidden : Code::kConflict,
                    fmt::format("The topic '{}' may have unfinished messages. {} {}", topic, problem.message,
                                kForceAdvice));
  }
  if (losses->empty()) co_return;
  co_await refuse(Code::kConflict, fmt::format("The topic '{}' has unfinished work ({}). {}", topic,
                                               fmt::join(*losses, ", "), kForceAdvice));
}

}  // namespace kontiki::kafka_client
