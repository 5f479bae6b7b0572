// Counts the jobs of queues, and removes them.
#include "kafka/dead_letter.h"
#include "kafka/messages/describe_ties.h"
#include "kafka_client/groups.h"
#include "kafka_client/jobs/earlier_moves.h"
#include "kafka_client/jobs/queues.h"
#include "kafka_client/jobs/share_records.h"
#include "kafka_client/jobs/unfinished_work.h"
#include "kafka_client/mirrors/queue_state.h"
#include "kafka_client/removal.h"
#include "metadata/result_topics.h"
#include "metadata/settings/topic_configs.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::kafka_client {
namespace {

using PartitionCounts = kafka::DescribeShareRecordsResponse::Partition;

constexpr std::size_t kCountedAtOnce = 8;  // queues; each takes a connection
// A new topic has its leaders by then.
constexpr std::int64_t kNewLeadersUs = 2 * kSecondUs;
// A count waits only briefly for dead letters, because it is often asked for when something is stuck.
constexpr MoveWait kCountedMoves{.us = kSecondUs};

const kafka::LetterSource kAnyLetterSource{};

// Of all partitions of the topic. It asks each leader once.
Task<std::vector<PartitionCounts>> counts_in(Client& client, const std::string& name,
                                             const std::string& group,
                                             const kafka::LetterSource& origin = kAnyLetterSource) {
  const std::string action = fmt::format("count the jobs of '{}'", name);
  const TopicRef topic = co_await client.topic(name);
  const auto partitions = partitions_of(*topic);
  const kafka::DescribeShareRecordsRequest request{.group_id = group,
                                                   .topics = {},
                                                   .ranges_max = 0,
                                                   .origin_topic = origin.topic,
                                                   .origin_group = origin.group};
  const ShareRecords found = co_await describe_share_records(client, request, partitions);
  std::vector<PartitionCounts> all;
  for (const auto& one : found) {
    co_await client.check_needing(one.second.error_code, action, Need(AclOperation::kDescribe, name, group));
    all.push_back(one.second);
  }
  co_return all;
}

std::int64_t unfinished_in(const std::vector<PartitionCounts>& partitions) {
  std::int64_t records = 0;
  for (const PartitionCounts& one : partitions)
    records += one.ready + one.locked + one.backing_off + one.delayed;
  return records;
}

// A topic that is gone has none. An origin without a group stands for all groups of its topic. The result is -1 while a
// new leader still reads the letters of a topic that is not named after the origin.
Task<std::int64_t> count_letters(Client& client, const std::string& topic,
                                 const kafka::LetterSource& origin) {
  if (topic.empty()) co_return 0;
  const std::string group = kafka::redrive_group(topic);
  const auto counting = counts_in(client, topic, group, origin);
  auto counted = co_await attempt(counting);
  if (!counted && counted.error().code == Code::kNoTopic && counted.error().error == kafka::ErrorCode::kNone)
    co_return 0;
  const std::vector<PartitionCounts> partitions = co_await std::move(counted);
  if (std::ranges::count(partitions, -1, &PartitionCounts::own_letters) > 0)
    co_return unfinished_in(partitions);
  const bool is_its_own =
      topic == metadata::own_dead_letter_topic(origin.group.empty() ? origin.topic : origin.group);
  std::int64_t letters = 0;
  for (const PartitionCounts& one : partitions) {
    if (one.unread_letters > 0 && !is_its_own) co_return -1;
    letters += one.own_letters + one.unread_letters;
  }
  co_return letters;
}

// The letters are counted first, so that a job which becomes one meanwhile is not counted twice.
Task<JobCounts> count_once(Client& client, const Queue& queue, const std::string& group,
                           std::int64_t until_us) {
  const kafka::LetterSource origin{queue.name, group == queue.name ? "" : group};
  auto step = [&] { return count_letters(client, queue.rules.dead_letter_topic, origin); };
  const auto counting = client.insist(step, until_us - client.loop().now_us());
  const Outcome<std::int64_t> letters = co_await attempt(counting);
  const std::vector<PartitionCounts> partitions = co_await counts_in(client, queue.name, group);
  JobCounts counts{.succeeded = 0, .failed = 0};
  std::int64_t moving = 0;
  for (const PartitionCounts& one : partitions) {
    counts.ready += one.ready - one.behind_key;
    counts.locked += one.locked;
    counts.waiting += one.backing_off + one.delayed + one.behind_key;
    counts.behind_key += one.behind_key;
    counts.delayed +=
        one.delayed - one.followers - one.sleeping - one.awaiting_signal - one.awaiting_children;
    counts.sleeping += one.sleeping;
    counts.awaiting_signal += one.awaiting_signal;
    counts.awaiting_children += one.awaiting_children;
    counts.followers += one.followers;
    counts.succeeded += one.succeeded;
    counts.failed += one.failed;
    counts.is_copy = counts.is_copy || one.is_copy;
    counts.dead += one.dead_letters_pending;
    counts.oldest_ready_ms = std::max(counts.oldest_ready_ms, one.oldest_ready_ms);
    counts.written += one.end_offset - one.gap_offsets;
    if (one.is_subscription) counts.letter_topic = one.letter_topic;
    for (const auto& worker : one.workers) counts.workers[worker.name] += worker.locked;
    if (one.limited_by != 0) counts.limited_by = static_cast<BindingLimit>(one.limited_by);
    if (one.has_workers >= 0) counts.has_workers = counts.has_workers.value_or(false) || one.has_workers > 0;
    if (one.moving_offset >= 0) moving += std::max<std::int64_t>(one.moving_letters, 1);
    if (one.blocked > (counts.blocking_key ? counts.blocking_key->jobs : 0))
      counts.blocking_key = {std::string(one.blocking_key.text()), one.partition_index, one.blocked};
  }
  if (std::ranges::count(partitions, -1, &PartitionCounts::failed) > 0) counts.succeeded = counts.failed = -1;
  counts.leaving = counts.dead + moving;
  // A letter on its way may be in its topic already, or not yet.
  counts.dead = letters.value_or(-1) >= 0 ? counts.dead + std::max(*letters, moving) : -1;
  co_return counts;
}

Task<JobCounts> count_until(Client& client, const Queue& queue, std::int64_t until_us) {
  auto step = [&] { return count_once(client, queue, queue.name, until_us); };
  co_return co_await client.insist(step, until_us - client.loop().now_us());
}

// Whether the queue's dead letters are in a topic that exists for it alone.
Task<bool> owns_letters(Client& client, const Queue& queue, const std::vector<std::string>& senders) {
  const std::string& target = queue.rules.dead_letter_topic;
  if (target != metadata::own_dead_letter_topic(queue.name)) co_return false;
  const auto finding = client.current_topic(target);
  const auto topic = co_await attempt(finding);
  if (!topic && topic.error().code == Code::kNoTopic) co_return false;
  const auto asking = find_queue(client, target);
  const auto as_queue = co_await attempt(asking);
  if (as_queue) co_return false;
  if (as_queue.error().code != Code::kNoTopic && as_queue.error().code != Code::kForbidden)
    co_await unexpected(as_queue.error());
  co_return std::ranges::count(senders, queue.name) == std::ssize(senders);
}

Task<> refuse_loss(Client& client, const Queue& whole, bool loses_written_letters) {
  Queue queue = whole;
  // A letter that is not written yet goes with the queue in any case.
  if (!loses_written_letters) queue.rules.dead_letter_topic.clear();
  JobCounts counts = co_await count_jobs(client, queue);
  const std::int64_t jobs = counts.ready + counts.locked + counts.waiting;
  // The topic may also have the letters of a queue that has used it before. A count that fails says why.
  if (jobs == 0 && counts.dead <= 0) {
    auto step = [&] { return count_letters(client, queue.rules.dead_letter_topic, kAnyLetterSource); };
    const std::int64_t all = co_await client.insist(step);
    if (all > 0) counts.dead = all;
  }
  if (jobs == 0 && counts.dead == 0) co_return;
  const std::string dead = counts.dead < 0 ? "unknown" : std::to_string(counts.dead);
  co_await refuse(Code::kConflict,
                  fmt::format("The queue '{}' is not empty (unfinished jobs: {}, dead letters: {}). {}",
                              queue.name, jobs, dead, kForceAdvice));
}

// It sees only the groups that the user may describe.
Task<> refuse_loss_of_other_groups(Client& client, const std::string& name,
                                   const std::vector<std::string>& readers) {
  for (const std::string& group : readers) {
    if (group == name) continue;
    auto step = [&] { return counts_in(client, name, group); };
    const std::vector<PartitionCounts> partitions = co_await client.insist(step);
    if (const std::int64_t jobs = unfinished_in(partitions); jobs > 0)
      co_await refuse(Code::kConflict,
                      fmt::format("The queue '{}' is not empty (unfinished jobs of the group '{}': {}). {}",
                                  name, group, jobs, kForceAdvice));
  }
}

// The group stays if it reads other topics, if workers are still connected, or if the user may not delete it.
// Its coordinator may still know the deleted topic for a moment.
Task<> delete_unused_group(Client& client, const std::string& name, const std::string& deleted_topic) {
  auto step = [&]() -> Task<> {
    const GroupOffsets offsets = co_await offsets_of_group(client, name, true);
    if (std::ranges::any_of(offsets, [&](const auto& one) { return one.first.topic != deleted_topic; }))
      co_return;
    const Task<> asking = delete_group(client, name);
    Outcome<> answer = co_await attempt(asking);
    if (!answer && answer.error().error == kafka::ErrorCode::kGroupSubscribedToTopic)
      answer.error().error = kafka::ErrorCode::kCoordinatorLoadInProgress;
    co_await std::move(answer);
  };
  const Task<> deleting = client.insist(step);
  Outcome<> deleted = co_await attempt(deleting);
  if (deleted) co_return;
  const Code code = deleted.error().code;
  if (code != Code::kNoGroup && code != Code::kConflict && code != Code::kForbidden)
    co_await std::move(deleted);
}

}  // namespace

Task<JobCounts> count_jobs(Client& client, const Queue& queue) {
  // A letter that arrives between the two counts would be in neither.
  if (!queue.rules.dead_letter_topic.empty())
    co_await await_moves_from(client, queue.name, queue.name, kCountedMoves);
  const std::int64_t until_us = client.loop().now_us() + kNewLeadersUs;
  auto step = [&] { return count_once(client, queue, queue.name, until_us); };
  co_return co_await client.insist(step);
}

Task<std::vector<JobCounts>> count_jobs(Client& client, std::span<const Queue> queues) {
  const JobCounts unknown{.ready = -1,
                          .locked = -1,
                          .waiting = -1,
                          .delayed = -1,
                          .behind_key = -1,
                          .followers = -1,
                          .sleeping = -1,
                          .awaiting_signal = -1,
                          .awaiting_children = -1,
                          .dead = -1,
                          .leaving = -1,
                          .oldest_ready_ms = -1,
                          .written = -1};
  const std::int64_t until_us = client.loop().now_us() + kNewLeadersUs;
  std::vector<JobCounts> all;
  while (all.size() < queues.size()) {
    std::vector<Task<JobCounts>> asked;
    for (const Queue& queue :
         queues.subspan(all.size(), std::min(kCountedAtOnce, queues.size() - all.size())))
      asked.push_back(count_until(client, queue, until_us));
    for (const Task<JobCounts>& one : asked) {
      const Outcome<JobCounts> counts = co_await attempt(one);
      all.push_back(counts.value_or(unknown));
    }
  }
  co_return all;
}

Task<JobCounts> count_jobs_of_group(Client& client, const Queue& topic, const std::string& group) {
  return count_once(client, topic, group, client.loop().now_us());
}

Task<QueueReport> describe_queue(Client& client, const std::string& name) {
  QueueReport report;
  report.queue = co_await find_queue(client, name);
  report.counts = co_await count_jobs(client, report.queue);
  co_await read_retention(client, report);
  co_return report;
}

Task<> read_retention(Client& client, QueueReport& report) {
  const auto reading = read_settings(client, client.home(), SettingsOf::kTopic, report.queue.name);
  auto read = co_await attempt(reading);
  if (!read && read.error().code == Code::kForbidden) co_return;
  const std::vector<Setting> settings = co_await std::move(read);
  metadata::Configs configs;
  for (const Setting& setting : settings) configs[setting.name] = setting.value.value_or("");
  const metadata::TopicSettings applied = metadata::topic_settings(configs);
  const auto [shorter_ms, longer_ms] = std::minmax(applied.retention_ms, applied.queue.retention_finished_ms);
  report.keep_ms = shorter_ms >= 0 ? shorter_ms : longer_ms;
  if (!applied.queue.keeps_unfinished) {
    report.unfinished_ms = applied.retention_ms;
    report.unfinished_bytes = applied.retention_bytes;
  }
}

Task<std::vector<std::string>> plan_queue_deletion(Client& client, const std::string& name, bool is_forced) {
  const Queue queue = co_await find_queue(client, name);
  const std::vector<std::string> tied{queue.name, queue.rules.dead_letter_topic};
  TiesByTopic ties = co_await describe_ties(client, tied);
  const kafka::TopicTies& own = ties[name];
  if (!is_forced && !own.senders.empty())
    co_await refuse(
        Code::kConflict,
        fmt::format("The queue '{}' sends its dead letters to '{}'. Change or delete that queue first.",
                    own.senders.front(), name));
  const bool has_own_letters =
      co_await owns_letters(client, queue, ties[queue.rules.dead_letter_topic].senders);
  std::vector<std::string> topics{name};
  if (has_own_letters) topics.push_back(queue.rules.dead_letter_topic);
  if (own.has_results) topics.push_back(metadata::results_topic(name));
  // A queue has up to three topics, and a refusal must leave them all.
  co_await check_may_delete(client, topics);
  if (!is_forced) co_await refuse_loss(client, queue, has_own_letters);
  if (!is_forced) co_await refuse_loss_of_other_groups(client, name, own.readers);
  co_return topics;
}

Task<> delete_queue(Client& client, const std::string& name, bool is_forced) {
  const std::vector<std::string> topics = co_await plan_queue_deletion(client, name, is_forced);
  const std::string letters = metadata::own_dead_letter_topic(name), results = metadata::results_topic(name);
  co_await delete_topic(client, name);
  if (std::ranges::contains(topics, letters)) {
    const std::string redrive = kafka::redrive_group(letters);
    co_await delete_topic(client, letters);
    co_await delete_unused_group(client, redrive, letters);
  }
  co_await delete_unused_group(client, name, name);
  if (std::ranges::contains(topics, results)) co_await delete_topic(client, results);
}

}  // namespace kontiki::kafka_client
