// AwaitJobs (API key 32028): the partition's leader answers when one of the named jobs has ended.

#include "kafka/messages/await_jobs.h"

#include "broker/api/queues/queue_request.h"
#include "broker/queue/job_search.h"
#include "broker/queue/job_waits.h"
#include "broker/queue/queues.h"
#include "broker/replicas/partition_host.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace kontiki::broker {
namespace {

using kafka::AwaitJobsRequest;
using kafka::AwaitJobsResponse;
using kafka::ErrorCode;
using JobsAwaited = std::move_only_function<void(AwaitJobsResponse)>;

constexpr std::int64_t kShowEndedJobsUs = 4'000'000;

bool is_sound_wait(const AwaitJobsRequest& request) {
  return request.offsets.size() <= AwaitJobsRequest::kJobsMax &&
         request.watch.size() <= AwaitJobsRequest::kWatchBytesMax && request.timeout_ms >= 0 &&
         request.timeout_ms <= AwaitJobsRequest::kTimeoutMsMax &&
         std::ranges::all_of(request.offsets, [](std::int64_t offset) { return offset >= 0; });
}

// For any other job, a dead letter or a stored result may know more.
bool has_its_result(const PartitionHost& host, const kafka::ListJobsResponse::Job& job) {
  return job.outcome == kafka::ListJobsResponse::Job::kAccepted &&
         (job.ended_ms >= 0 || job.has_no_result || !host.queue_settings().keeps_results());
}

AwaitJobsResponse answer_for_ended(const PartitionHost& host, const std::vector<Offset>& ended,
                                   kafka::ListJobsResponse found) {
  AwaitJobsResponse response{.jobs = std::move(found.jobs)};
  std::erase_if(response.jobs, [&](const auto& job) { return !has_its_result(host, job); });
  for (const Offset job : ended) {
    if (found.cursor >= 0 && job.value >= found.cursor) break;
    if (!std::ranges::binary_search(response.jobs, job.value, {}, &kafka::ListJobsResponse::Job::offset))
      response.look_up.push_back(job.value);
  }
  return response;
}

void show_ended_jobs(ShardContext& at, LogId partition, const std::string& queue, std::vector<Offset> ended,
                     JobsAwaited done) {
  JobQuery query{.group = queue,
                 .offsets = ended,
                 .jobs_max = AwaitJobsRequest::kJobsMax,
                 .value_bytes_max = std::size_t{INT32_MAX},
                 .deadline_us = at.clock().monotonic_us() + kShowEndedJobsUs};
  search_jobs(at, partition, std::move(query),
              [jobs = std::move(ended), answer_to = std::move(done)](const PartitionHost* host,
                                                                     kafka::ListJobsResponse found) mutable {
                if (host == nullptr) return answer_to({.error_code = found.error_code});
                answer_to(answer_for_ended(*host, jobs, std::move(found)));
              });
}

// The usual deadline is a second away at least, so the wait has its own.
void answer_await_jobs(ShardContext& at, LogId partition, AwaitJobsRequest request,
                       std::int64_t /*deadline_us*/, JobsAwaited done) {
  if (!is_sound_wait(request)) return done({.error_code = ErrorCode::kInvalidRequest});
  const PartitionHost* host = at.host(partition);
  if (host == nullptr || !host->serves()) return done({.error_code = ErrorCode::kNotLeaderOrFollower});
  if (metadata::queue_named(at.cluster(), request.topic) == nullptr)
    return done({.error_code = ErrorCode::kInvalidTopicException});
  JobWaits::Wait wait{.watch = std::move(request.watch),
                      .deadline_ms = at.clock().monotonic_us() / 1000 + request.timeout_ms};
  std::ranges::sort(request.offsets);
  wait.jobs.reserve(request.offsets.size());
  for (const std::int64_t offset : request.offsets)
    if (wait.jobs.empty() || wait.jobs.back().value != offset) wait.jobs.emplace_back(offset);
  wait.done = [&at, partition, queue = std::move(request.topic), answer_to = std::move(done)](
                  ErrorCode error, std::vector<Offset> ended) mutable {
    if (ended.empty()) return answer_to({.error_code = error});
    show_ended_jobs(at, partition, queue, std::move(ended), std::move(answer_to));
  };
  at.queues().waits().add(*host, std::move(wait));
}

}  // namespace

void handle(const RequestContext& context, AwaitJobsRequest request, Respond<AwaitJobsResponse> respond) {
  serve_at_partition(context.shard, std::move(request), std::move(respond), answer_await_jobs);
}

}  // namespace kontiki::broker
