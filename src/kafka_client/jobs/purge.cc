#include "kafka_client/jobs/purge.h"

#include "kafka/messages/steer_jobs.h"
#include "kafka_client/jobs/held_jobs.h"
#include "kafka_client/jobs/offset_ranges.h"
#include "kafka_client/jobs/queue_jobs.h"
#include "kafka_client/jobs/subscriptions.h"
#include "kafka_client/partition_requests.h"
#include "metadata/queues.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::kafka_client {
namespace {

// It is also true if the user may not read the setting.
bool keeps_finished_jobs(const QueueReport& report) {
  const std::int64_t keep_ms = report.keep_ms.value_or(-1);
  return keep_ms < 0 || keep_ms > metadata::kFinishedOfQueuesMs;
}

// The newest jobs go first. A follower, or a later job of a key, would otherwise be released by the end of an older job.
Task<std::int64_t> cancel_backwards(Client& client, const Queue& queue, const TopicPartition& partition,
                                    std::int64_t end, const OffsetGaps& gaps) {
  OffsetRanges left = co_await unfinished_ranges(client, queue.name, partition, 0, end, gaps);
  std::int64_t cancelled = 0;
  while (!left.empty()) {
    std::vector<std::int64_t> offsets;
    while (!left.empty() && offsets.size() < kafka::SteerJobsRequest::kJobsMax) {
      offsets.push_back(left.back().last--);
      if (left.back().last < left.back().first) left.pop_back();
    }
    std::ranges::reverse(offsets);
    const SteeredJobs steered =
        co_await steer_offsets(client, queue, Steer::kCancel, partition.partition, offsets, SteeringScope());
    cancelled += steered.changed;
  }
  co_return cancelled;
}

// A repeat after a change of leaders names the same ends, and so deletes no newer job.
Task<> delete_jobs_before(Client& client, const std::string& name, const Offsets& ends) {
  const std::string action = fmt::format("purge the queue '{}'", name);
  const Task<> deleting = delete_records(client, ends, action);
  Outcome<> deleted = co_await attempt(deleting);
  if (!deleted && deleted.error().error == kafka::ErrorCode::kRequestTimedOut)
    co_await refuse(
        Code::kUnavailable,
        fmt::format(
            "The purge of the queue '{}' is incomplete. It waits until the dead letters and results of "
            "ended jobs are stored, unless the queue has them turned off. See `kontiki cluster health`, "
            "and purge again.",
            name));
  co_await std::move(deleted);
}

}  // namespace

Task<Purged> purge_queue(Client& client, const std::string& name, PurgeChoice choice) {
  const QueueReport report = co_await describe_queue(client, name);
  const TopicRef topic = co_await client.topic(name);
  const auto partitions = partitions_of(*topic);
  Offsets ends = co_await offsets_at(client, partitions, kEnd, Isolation::kUncommitted);
  Offsets starts = co_await offsets_at(client, partitions, kBeginning);
  const LogEnds logs = co_await ends_with_gaps(client, partitions);
  Purged purged{.jobs = report.counts.ready + report.counts.locked + report.counts.waiting};
  std::int64_t stored = 0;
  if (choice.ends && choice.ends->size() < partitions.size()) choice.ends->resize(partitions.size());
  for (const TopicPartition& one : partitions) {
    const std::int64_t end =
        choice.ends ? (*choice.ends)[static_cast<std::size_t>(one.partition)] : ends[one];
    if (end > ends[one])
      co_await refuse(Code::kConflict,
                      fmt::format("The queue '{}' is not the one of the preview. Begin again.", name));
    const OffsetRanges newer =
        co_await unfinished_ranges(client, name, one, end, ends[one], logs.gaps_of(one));
    purged.jobs = std::max<std::int64_t>(purged.jobs - count_offsets(newer), 0);
    stored += logs.gaps_of(one).messages_in(Offset(starts[one]), Offset(end));
    purged.ends.push_back(ends[one] = end);
  }
  const std::vector<std::string> readers = co_await share_groups_of(client, name);
  purged.cancels = (choice.keeps_finished && keeps_finished_jobs(report) && stored > purged.jobs) ||
                   std::ssize(readers) > std::ranges::count(readers, name);
  if (choice.is_dry_run) co_return purged;
  if (purged.cancels) {
    auto cancel = [&](std::int32_t number) {
      const TopicPartition& one = partitions[static_cast<std::size_t>(number)];
      return cancel_backwards(client, report.queue, one, ends[one], logs.gaps_of(one));
    };
    const auto counts =
        co_await in_each_partition<std::int64_t>(static_cast<std::int32_t>(partitions.size()), cancel);
    purged.jobs = std::ranges::fold_left(counts, std::int64_t{0}, std::plus());
  } else {
    co_await delete_jobs_before(client, name, ends);
  }
  co_await outwait_held_jobs(client);
  co_return purged;
}

}  // namespace kontiki::kafka_client
