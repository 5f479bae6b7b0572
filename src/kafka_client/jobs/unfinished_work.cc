#include "kafka_client/jobs/unfinished_work.h"

#include "kafka/dead_letter.h"
#include "kafka/messages/describe_ties.h"
#include "kafka/messages/list_delayed.h"
#include "kafka_client/jobs/queues.h"
#include "kafka_client/jobs/share_records.h"
#include "kafka_client/jobs/subscriptions.h"
#include "kafka_client/mirrors/queue_state.h"
#include "kafka_client/removal.h"
#include "metadata/queues.h"
#include "metadata/result_topics.h"
#include "metadata/settings/topic_configs.h"
#include "metadata/subscriptions.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>
#include <utility>
#include <vector>

namespace kontiki::kafka_client {
namespace {

constexpr std::size_t kNamedLossesMax = 5;
constexpr std::int64_t kWholePartition = INT64_MAX;  // as an end
constexpr std::int32_t kDelaysInPage = 1000;
constexpr int kPagesOfDelaysMax = 100;  // beyond them, a message counts as waiting before the end

// Those who may have work left in a topic.
struct WorkOwners {
  std::set<std::string> groups = {};  // with the group that remembers which letters are done
  bool delays = false;
  bool has_hidden_group = false;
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
  const std::vector<Setting> settings = co_await read_settings(client, SettingsOf::kTopic, topic);
  SettingValues values = values_of(settings);
  const bool takes_letters = values[std::string(metadata::kTakesDeadLetters)] == "true";
  if (takes_letters || !ties.senders.empty()) owners.groups.insert(kafka::redrive_group(topic));
  owners.delays = !values[std::string(metadata::kDeliveryTopic)].empty();
  // The brokers remove this setting with the topic's last share group.
  owners.has_hidden_group =
      ties.readers.empty() && values[std::string(metadata::kKeepsUnfinishedForNow)] == "true";
  co_return owners;
}

// The count is an upper bound if a partition goes only in part. It is 0 if no unfinished message lies before the ends.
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
    const std::int64_t unfinished = counts.ready + counts.locked + counts.backing_off + counts.delayed +
                                    counts.dead_letters_pending + counts.moving_letters;
    const std::int64_t span = ends.at(one.first) - std::max<std::int64_t>(first_unfinished(counts), 0);
    count += std::max<std::int64_t>(std::min(unfinished, span), 0);
  }
  co_return count;
}

// The list goes by due times, so any page may have a message that lies before `end`.
Task<std::int64_t> count_delays_before(Client& client, const TopicPartition& partition, std::int64_t end) {
  kafka::ListDelayedRequest request{.topic = partition.topic, .partition = partition.partition};
  request.records_max = end == kWholePartition ? 0 : kDelaysInPage;
  const auto is_taken = [end](const auto& record) { return record.offset < end; };
  for (int pages = 1;; ++pages) {
    const auto page = co_await client.call_leader(partition, request, Wait(request.timeout_ms));
    co_await client.check_needing(page.error_code, "count the waiting messages",
                                  Need(AclOperation::kRead, partition.topic));
    const std::int64_t on_the_way =
        page.unread - page.unread_gaps + std::ranges::count_if(page.moving, is_taken);
    if (end == kWholePartition || pages == kPagesOfDelaysMax || std::ranges::any_of(page.records, is_taken))
      co_return std::min(page.waiting + on_the_way, end);
    if (!page.has_more || page.records.empty()) co_return on_the_way;
    request.after_due_ms = page.records.back().due_ms;
    request.after_offset = page.records.back().offset;
  }
}

Task<std::int64_t> count_work_of_delays(Client& client, const Offsets& ends) {
  std::int64_t count = 0;
  for (const auto& one : ends) {
    const std::int64_t waiting = co_await count_delays_before(client, one.first, one.second);
    count += waiting;
  }
  co_return count;
}

// The result has phrases such as "open dead letters: 3".
Task<std::vector<std::string>> name_losses(Client& client, const std::string& topic, const Offsets& ends) {
  const WorkOwners owners = co_await owners_of_work(client, topic);
  const std::string_view bound = ends.empty() || ends.begin()->second == kWholePartition ? "" : "up to ";
  std::vector<std::string> losses;
  if (owners.has_hidden_group)
    losses.emplace_back("events of a subscription that this user may not describe: unknown");
  for (const std::string& group : owners.groups) {
    if (losses.size() == kNamedLossesMax) break;
    auto step = [&] { return count_work_of_group(client, group, ends); };
    const std::int64_t count = co_await client.insist(step);
    if (count == 0) continue;
    if (group == topic)
      losses.push_back(fmt::format("unfinished jobs: {}{}", bound, count));
    else if (group == kafka::redrive_group(topic))
      losses.push_back(fmt::format("open dead letters: {}{}", bound, count));
    else
      losses.push_back(fmt::format("unfinished messages of the group '{}': {}{}", group, bound, count));
  }
  if (!owners.delays) co_return losses;
  auto of_delays = [&] { return count_work_of_delays(client, ends); };
  const std::int64_t waiting = co_await client.insist(of_delays);
  if (waiting > 0) losses.push_back(fmt::format("messages that are not yet delivered: {}{}", bound, waiting));
  co_return losses;
}

// Such a queue stores no record for null, so a value that is gone would look like null.
Task<> refuse_loss_of_auto_results(Client& client, const std::string& topic) {
  const std::string name(metadata::queue_of_results(topic));
  if (name.empty()) co_return;
  const Task<Queue> finding = find_queue(client, name);
  const Outcome<Queue> queue = co_await attempt(finding);
  if (!queue && queue.error().passes()) co_await unexpected(queue.error());
  if (queue && queue->rules.has_auto_results())
    co_await refuse(
        Code::kConflict,
        fmt::format("The topic '{0}' has the results of the queue '{1}', whose jobs would then show null. "
                    "First give that queue a time, as in `kontiki queue alter {1} --results 1d`.",
                    topic, name));
}

// The result is empty if the topic does not exist, or is hidden from this user.
Task<Offsets> ends_of_whole_topic(Client& client, const std::string& topic) {
  const Task<TopicRef> finding = client.current_topic(topic);
  const Outcome<TopicRef> found = co_await attempt(finding);
  if (!found && found.error().passes()) co_await unexpected(found.error());
  Offsets ends;
  if (!found) co_return ends;
  for (const TopicPartition& one : partitions_of(**found)) ends[one] = kWholePartition;
  co_return ends;
}

// The open letters of a queue could not be sent back without it.
Task<> refuse_loss_of_origin(Client& client, const std::string& topic) {
  const Task<Queue> finding = find_queue(client, topic);
  const Outcome<Queue> queue = co_await attempt(finding);
  if (!queue && queue.error().passes()) co_await unexpected(queue.error());
  const std::string letters = metadata::own_dead_letter_topic(topic);
  if (!queue || queue->rules.dead_letter_topic != letters) co_return;
  const Offsets ends = co_await ends_of_whole_topic(client, letters);
  if (ends.empty()) co_return;
  const Task<std::vector<std::string>> naming = name_losses(client, letters, ends);
  const auto losses = co_await attempt(naming);
  if (losses && losses->empty()) co_return;
  const std::vector<std::string> names(1, topic);
  co_await check_may_delete(client, names);
  const std::string work = losses ? fmt::format("{}", fmt::join(*losses, ", ")) : losses.error().message;
  co_await refuse(
      Code::kConflict,
      fmt::format("The queue '{}' {} unfinished work in '{}' ({}). To delete it anyway, add --force, or "
                  "?force=true over HTTP.",
                  topic, losses ? "has" : "may have", letters, work));
}

// Dead jobs wait for as long as the topic of their letters is missing.
Task<> refuse_loss_of_letter_topic(Client& client, const std::string& topic,
                                   std::span<const std::string> together) {
  kafka::DescribeTiesRequest request{.wants_letter_sources = true};
  request.topics.push_back(topic);
  auto step = [&] { return client.ask_any(request); };
  const kafka::DescribeTiesResponse response = co_await client.insist(step);
  co_await check(response.error_code, "find the sources of dead letters");
  std::string sender;
  for (const kafka::TopicTies& ties : response.topics)
    for (const kafka::LetterSource& source : ties.letter_sources)
      if (sender.empty() && source.topic != topic && !std::ranges::contains(together, source.topic))
        sender = source.group;
  if (sender.empty()) co_return;
  const std::vector<std::string> names(1, topic);
  co_await check_may_delete(client, names);
  co_await refuse(
      Code::kConflict,
      fmt::format("The topic '{}' takes the dead letters of '{}', whose dead jobs would be stuck without it. "
                  "To delete it anyway, add --force, or ?force=true over HTTP.",
                  topic, sender));
}

}  // namespace

Task<> refuse_loss_by_deletion(Client& client, const std::string& topic,
                               std::span<const std::string> together) {
  const Offsets ends = co_await ends_of_whole_topic(client, topic);
  if (ends.empty()) co_return;
  co_await refuse_loss_by_trim(client, topic, ends);
  if (!co_await client.is_kontiki()) co_return;
  co_await refuse_loss_of_origin(client, topic);
  co_await refuse_loss_of_letter_topic(client, topic, together);
}

Task<> refuse_loss_by_trim(Client& client, const std::string& topic, const Offsets& ends) {
  co_await refuse_loss_of_auto_results(client, topic);
  const Task<std::vector<std::string>> naming = name_losses(client, topic, ends);
  const auto losses = co_await attempt(naming);
  if (losses && losses->empty()) co_return;
  // Force would not help a user who lacks the permission.
  const std::vector<std::string> names(1, topic);
  co_await check_may_delete(client, names);
  if (!losses) {
    const Problem& problem = losses.error();
    co_await refuse(problem.code == Code::kForbidden ? Code::kForbidden : Code::kConflict,
                    fmt::format("The topic '{}' may have unfinished messages. {} {}", topic, problem.message,
                                kForceAdvice));
  }
  co_await refuse(Code::kConflict, fmt::format("The topic '{}' has unfinished work ({}). {}", topic,
                                               fmt::join(*losses, ", "), kForceAdvice));
}

Task<> refuse_loss_of_events(Client& client, const std::string& group) {
  const std::optional<Subscription> found = co_await find_subscription(client, group);
  if (!found) co_return;
  std::string events = "unknown, because a partition has no leader";
  if (const auto& counts = found->counts) {
    const std::int64_t unfinished = counts->ready + counts->locked + counts->waiting + counts->leaving;
    if (unfinished == 0) co_return;
    events = std::to_string(unfinished);
  }
  co_await refuse(
      Code::kConflict,
      fmt::format("The workers of the subscription '{}' have not finished its events ({}). To delete it "
                  "anyway, add --force, or ?force=true over HTTP.",
                  group, events));
}

}  // namespace kontiki::kafka_client
