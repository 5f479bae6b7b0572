#include "broker/queue/job_counts.h"

#include "broker/queue/figures/queue_tally.h"
#include "broker/queue/moves/letter_origins.h"
#include "broker/queue/queues.h"
#include "broker/queue/share_host.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"
#include "kafka/dead_letter.h"
#include "metadata/queues.h"
#include "metadata/subscriptions.h"
#include "partition/children/failed_children.h"

#include <algorithm>

namespace kontiki::broker {
namespace {

std::int64_t unfinished_offsets(const PartitionHost& host, const std::string& group) {
  const auto progress = host.share_progress(group);
  return progress ? progress->lag : host.partition().messages_from(host.log_start());
}

// The window may still hold records that were deleted.
void count_begun(const share::Window& window, Offset start, JobCounts& counts) {
  counts.locked = window.acquired_records();
  counts.backing_off = window.backing_off_records();
  counts.given_up = window.archiving_records();
  counts.accepted = window.result_records();
  for (const auto& [first, range] : window.ranges()) {
    if (first >= start) break;
    const std::int64_t deleted = std::min(range.last + 1, start) - first;
    if (range.state == share::State::kAcquired) counts.locked -= deleted;
    if (range.state == share::State::kBackingOff) counts.backing_off -= deleted;
    if (range.state == share::State::kArchiving)
      (range.has_result() ? counts.accepted : counts.given_up) -= deleted;
  }
}

// A parked job whose time is over counts as ready, although the table of steps has not seen it wake yet.
void count_waits_in_steps(const partition::WaitingJobs& waiting, JobCounts& counts) {
  const auto take = [&counts](std::int64_t jobs) {
    jobs = std::clamp<std::int64_t>(counts.backing_off, 0, jobs);
    counts.backing_off -= jobs;
    counts.delayed += jobs;
    return jobs;
  };
  counts.in_steps.for_children = take(waiting.for_children);
  counts.in_steps.for_signal = take(waiting.for_signal);
  counts.in_steps.for_sleep = take(waiting.for_sleep);
}

template <class Visit>
void for_each_led(ShardContext& shard, const metadata::Topic& topic, Visit visit) {
  for (const metadata::PartitionInfo& partition : topic.partitions)
    if (PartitionHost* host = shard.host(partition.log_id); host != nullptr && host->serves()) visit(*host);
}

void add_tally(const QueueTally& tally, QueueMetrics& series) {
  series.succeeded += tally.totals.succeeded;
  series.failed += tally.totals.failed;
  series.run_times.add(tally.run_times);
}

JobCounts add_led_jobs(PartitionHost& host, const std::string& group, QueueMetrics& series) {
  JobCounts counts = count_jobs(host, group, host.shard().clock().wall_ms());
  ++series.partitions;
  series.written += host.partition().messages_from(Offset(0));
  series.ready += counts.ready - counts.behind_key;
  series.locked += counts.locked;
  series.waiting += counts.backing_off + counts.delayed + counts.behind_key;
  series.retrying += counts.backing_off;
  series.sleeping += counts.in_steps.for_sleep;
  series.awaiting_signal += counts.in_steps.for_signal;
  series.awaiting_children += counts.in_steps.for_children;
  series.dead += counts.given_up;
  return counts;
}

// Letters that are not read yet count for each origin, so that no alert misses them.
void add_led_letters(ShardContext& shard, std::string_view topic, const LetterOrigin& origin,
                     QueueMetrics& series) {
  constexpr std::int64_t kReadingUs = 10'000'000;
  const metadata::Topic* letters = shard.cluster().topic(topic);
  if (letters == nullptr) return;
  const std::string group =
      metadata::is_queue(letters->configs) ? letters->name : kafka::redrive_group(letters->name);
  for_each_led(shard, *letters, [&](PartitionHost& host) {
    if (unfinished_offsets(host, group) == 0) return;
    read_letter_origins(host, group, shard.clock().monotonic_us() + kReadingUs, [] {});
    // The reading may have found damage, which ends the lead.
    if (!host.serves()) return;
    const OwnLetters own = count_own_letters(host, group, origin);
    series.dead += own.open + own.unread;
  });
}

}  // namespace

JobCounts count_jobs(PartitionHost& host, const std::string& group, std::int64_t wall_ms) {
  JobCounts counts;
  if (const share::Window* window = host.partition().share_groups().find(group))
    count_begun(*window, host.share_start(group), counts);
  counts.ready = unfinished_offsets(host, group) - counts.locked - counts.backing_off - counts.given_up -
                 counts.accepted;
  counts.given_up -= partition::count_failed_children(host.partition(), group, host.share_start(group));
  ShareHost* share = host.share();
  if (share == nullptr) return counts;
  share::Backlog backlog = share->backlog(group);
  // Pages may still have rows of jobs that were deleted.
  const std::int64_t parked =
      std::clamp<std::int64_t>(backlog.backing_off, 0, std::max<std::int64_t>(counts.ready, 0));
  counts.backing_off += parked;
  counts.ready -= parked;
  if (counts.ready <= 0) backlog.delayed = 0;
  // The index is ahead of the window by what is not committed yet.
  counts.ready = std::max<std::int64_t>(counts.ready - backlog.delayed - backlog.no_jobs, 0);
  // A queue hands out nothing from the first open transaction on.
  const std::int64_t undecided = host.partition().messages_from(host.partition().last_stable_offset());
  const std::int64_t held_back = host.queue_settings().rules ? std::min(undecided, counts.ready) : 0;
  counts.ready -= held_back;
  counts.behind_key = std::min(backlog.blocked, counts.ready);
  if (counts.ready > counts.behind_key) counts.limited_by = share->limits().binding_limit(group);
  counts.first_near = backlog.first_near;
  counts.delayed = backlog.delayed + backlog.delayed_elsewhere + held_back;
  counts.followers = std::min(backlog.followers, backlog.delayed);
  if (const partition::StepTable& steps = host.partition().steps(); group == steps.group())
    count_waits_in_steps(steps.waiting(), counts);
  if (backlog.ready_since_ms >= 0)
    counts.oldest_ready_ms = std::max<std::int64_t>(wall_ms - backlog.ready_since_ms, 0);
  counts.blocked = backlog.blocking_jobs;
  counts.blocking_key = std::move(backlog.blocking_key);
  return counts;
}

void add_queue_usage(ShardContext& shard, Usage& usage, const std::string& others) {
  const metadata::Cluster& cluster = shard.cluster();
  auto& tallies = shard.queues().tallies();
  std::erase_if(tallies, [&](const auto& one) { return cluster.topic(one.first) == nullptr; });
  for (const auto& entry : cluster.topics()) {
    const metadata::Topic& queue = entry.second;
    if (!metadata::is_queue(queue.configs)) continue;
    const bool has_series = usage.topics.contains(queue.name);
    const bool is_paused = metadata::topic_config_value(queue.configs, metadata::kQueuePaused) == "true";
    QueueMetrics& series = usage.queues[has_series ? queue.name : others];
    series.is_paused = has_series && is_paused;
    if (has_series) series.id = queue.id;
    series.all_partitions = static_cast<std::int32_t>(queue.partitions.size());
    if (const auto tally = tallies.find(queue.id); tally != tallies.end()) add_tally(*tally->second, series);
    for_each_led(shard, queue, [&](PartitionHost& host) {
      const JobCounts counts = add_led_jobs(host, queue.name, series);
      series.is_limited |= has_series && counts.limited_by != BindingLimit::kNone;
      // A paused queue among the others would look as if it were behind.
      if (has_series || !is_paused)
        series.oldest_ready_ms = std::max(series.oldest_ready_ms, counts.oldest_ready_ms);
    });
    add_led_letters(shard, metadata::topic_config_value(queue.configs, metadata::kQueueDeadLetters),
                    {queue.name}, series);
  }
}

void add_subscription_usage(ShardContext& shard, Usage& usage, const std::string& others) {
  const metadata::Cluster& cluster = shard.cluster();
  auto& tallies = shard.queues().subscription_tallies();
  std::erase_if(tallies, [&](const auto& one) {
    return !cluster.subscriptions_of(one.first.first).contains(one.first.second);
  });
  std::size_t count = 0;
  for (const auto& entry : cluster.topics())
    for (const auto& hold : cluster.subscriptions_of(entry.second.id)) {
      const metadata::Topic& topic = entry.second;
      const std::string& group = hold.first;
      if (!metadata::names_subscription(topic, group)) continue;
      QueueMetrics& series =
          usage.subscriptions[count++ < shard.options().metrics_groups_max ? group : others];
      if (const auto tally = tallies.find({topic.id, group}); tally != tallies.end())
        add_tally(*tally->second, series);
      for_each_led(shard, topic, [&](PartitionHost& host) { add_led_jobs(host, group, series); });
      add_led_letters(shard, metadata::letter_topic_of_group(cluster, group), {topic.name, group}, series);
    }
}

}  // namespace kontiki::broker
