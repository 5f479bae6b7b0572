#include "commands/workers/backlog_end.h"

#include "cli/notice.h"
#include "kafka_client/jobs/new_group.h"
#include "kafka_client/jobs/share_records.h"
#include "kafka_client/offsets.h"

#include <fmt/format.h>

#include <utility>

namespace kontiki::commands {
namespace {

constexpr std::int64_t kExplainEveryUs = 2 * coro::kSecondUs;
constexpr std::int64_t kLongIdleUs = 15 * coro::kSecondUs;

}  // namespace

coro::Task<> BacklogEnd::add(const kafka_client::QueueName& queue) {
  const kafka_client::TopicRef topic = co_await client_.topic(queue.topic);
  const auto partitions = kafka_client::partitions_of(*topic);
  const kafka_client::Offsets starts =
      co_await kafka_client::offsets_at(client_, partitions, kafka_client::kBeginning);
  kafka_client::Offsets ends = co_await kafka_client::offsets_at(client_, partitions, kafka_client::kEnd);
  std::erase_if(ends, [&](const auto& one) { return starts.at(one.first) >= one.second; });
  backlogs_.push_back({queue, std::move(ends)});
}

coro::Task<bool> BacklogEnd::is_reached(std::int64_t idle_us) {
  for (Backlog& backlog : backlogs_) {
    if (backlog.ends.empty()) continue;
    const auto positions = co_await kafka_client::offsets_of_group(client_, backlog.queue.group, true);
    std::erase_if(backlog.ends, [&](const auto& one) {
      const auto position = positions.find(one.first);
      return position != positions.end() && position->second.offset >= one.second;
    });
    if (!backlog.ends.empty()) co_await pass_long_delays(backlog);
    if (backlog.ends.empty()) continue;
    co_await explain(backlog, idle_us);
    co_return false;
  }
  co_return true;
}

coro::Task<> BacklogEnd::pass_long_delays(Backlog& backlog) {
  if (!co_await client_.is_kontiki()) co_return;
  std::vector<kafka_client::TopicPartition> partitions;
  for (const auto& one : backlog.ends) partitions.push_back(one.first);
  const kafka_client::ShareRecords found =
      co_await kafka_client::describe_share_records(client_, backlog.queue.group, partitions, 0);
  std::int64_t left = 0;
  std::int64_t followers = 0;
  std::int64_t in_steps = 0;
  for (const auto& [partition, shown] : found) {
    const auto end = backlog.ends.find(partition);
    const bool has_letters = shown.moving_offset >= 0 || shown.result_offset >= 0;
    if (end == backlog.ends.end() || shown.near_offset < end->second || has_letters) continue;
    // Without a delayed member, the leader is about to release a follower.
    if (shown.followers > 0 && shown.followers == shown.delayed) continue;
    backlog.ends.erase(end);
    const std::int64_t waits = shown.sleeping + shown.awaiting_signal + shown.awaiting_children;
    left += shown.delayed - shown.followers - waits;
    in_steps += waits;
    followers += shown.followers;
  }
  if (left > 0)
    cli::print_notice(
        err_, "kontiki: not waiting for {} delayed job{} of '{}'; `kontiki topic delayed {}` shows {}\n",
        left, left == 1 ? "" : "s", backlog.queue.topic, backlog.queue.topic, left == 1 ? "it" : "them");
  if (in_steps > 0)
    cli::print_notice(
        err_,
        "kontiki: not waiting for {} job{} of '{}' in a step; see `kontiki queue job list {} --state waiting`\n",
        in_steps, in_steps == 1 ? "" : "s", backlog.queue.topic, backlog.queue.topic);
  if (followers > 0)
    cli::print_notice(
        err_, "kontiki: not waiting for {} follower{} of '{}'; see `kontiki queue job list {} --why batch`\n",
        followers, followers == 1 ? "" : "s", backlog.queue.topic, backlog.queue.topic);
}

coro::Task<> BacklogEnd::explain(Backlog& backlog, std::int64_t idle_us) {
  const std::int64_t now_us = client_.loop().now_us();
  if (backlog.has_named_letters || idle_us < kExplainEveryUs || now_us < explained_us_ + kExplainEveryUs)
    co_return;
  explained_us_ = now_us;
  const auto asking = kafka_client::missing_dead_letter_topic(client_, backlog.queue);
  const auto missing =
      co_await attempt(asking);  // a user who may not read the setting gets the second sentence
  backlog.has_named_letters = missing && !missing->empty();
  if (backlog.has_named_letters)
    cli::print_notice(
        err_,
        "kontiki: still waiting: the dead-letter topic '{0}' does not exist, so failed jobs stay unfinished; "
        "run `kontiki topic create {0} -c errors.deadletterqueue.group.enable=true`\n",
        *missing);
  else if (idle_us >= kLongIdleUs && !std::exchange(backlog.has_named_jobs, true))
    cli::print_notice(
        err_,
        "kontiki: still waiting: jobs of '{}' are locked, paused or waiting; `kontiki group describe` shows them\n",
        backlog.queue.topic);
}

}  // namespace kontiki::commands
