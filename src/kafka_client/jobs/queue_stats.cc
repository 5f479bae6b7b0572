// The figures of a queue: its workers, their results, and its keys.
#include "kafka/messages/describe_jobs.h"
#include "kafka_client/groups.h"
#include "kafka_client/jobs/queue_jobs.h"
#include "kafka_client/partition_requests.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

namespace kontiki::kafka_client {
namespace {

constexpr std::size_t kShownKeysMax = 10;

Task<kafka::DescribeJobsResponse> describe_jobs_in(Client& client, kafka::DescribeJobsRequest request,
                                                   std::string_view action) {
  co_return co_await ask_partition(client, request, action);
}

Task<std::vector<kafka::DescribeJobsResponse>> describe_all_jobs(Client& client, const Queue& queue,
                                                                 bool counts_keys) {
  const std::string action = fmt::format("read the figures of the queue '{}'", queue.name);
  auto ask = [&](std::int32_t partition) {
    return describe_jobs_in(client, {queue.name, partition, counts_keys}, action);
  };
  co_return co_await in_each_partition<kafka::DescribeJobsResponse>(queue.partitions, ask);
}

}  // namespace

Task<QueueStats> queue_stats(Client& client, const Queue& queue) {
  const auto partitions = co_await describe_all_jobs(client, queue, false);
  QueueStats stats;
  std::map<std::string, QueueStats::Worker> workers;
  for (const kafka::DescribeJobsResponse& one : partitions) {
    const double seconds = static_cast<double>(std::max<std::int64_t>(one.span_ms, 1)) / 1000;
    stats.finished += one.finished;
    stats.span_ms = std::max(stats.span_ms, one.span_ms);
    stats.succeeded += one.succeeded;
    stats.failed += one.failed;
    stats.succeeded_per_second += static_cast<double>(one.succeeded) / seconds;
    stats.failed_per_second += static_cast<double>(one.failed) / seconds;
    stats.waits_ms.insert(stats.waits_ms.end(), one.waits_ms.begin(), one.waits_ms.end());
    for (const auto& holder : one.workers) workers[std::string(holder.name.text())].locked += holder.jobs;
  }
  std::ranges::sort(stats.waits_ms);
  // The coordinator knows no group before its first member has come.
  const auto describing = describe_group(client, queue.name);
  Outcome<Group> described = co_await attempt(describing);
  if (described || described.error().code != Code::kNoGroup) {
    const Group group = co_await std::move(described);
    for (const Group::Member& member : group.members) {
      workers[member.id].client_id = member.client_id;
      workers[member.id].host = member.host;
    }
  }
  for (auto& entry : workers) {
    entry.second.id = entry.first;
    stats.workers.push_back(std::move(entry.second));
  }
  co_return stats;
}

Task<QueueKeys> queue_keys(Client& client, const Queue& queue) {
  const auto partitions = co_await describe_all_jobs(client, queue, true);
  QueueKeys found;
  std::map<std::string, std::int64_t> jobs;
  for (const kafka::DescribeJobsResponse& one : partitions) {
    found.is_estimate |= one.is_estimate;
    for (const auto& key : one.keys) jobs[std::string(key.name.text())] += key.jobs;
  }
  found.keys.assign(jobs.begin(), jobs.end());
  std::ranges::sort(found.keys, {},
                    [](const auto& one) { return std::pair(-one.second, std::string_view(one.first)); });
  found.keys.resize(std::min(found.keys.size(), kShownKeysMax));
  co_return found;
}

}  // namespace kontiki::kafka_client
