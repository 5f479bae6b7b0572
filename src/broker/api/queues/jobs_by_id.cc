// ListJobs (API key 32025), SteerJobs (32026) and DescribeJobs (32027): the single jobs and the figures of a queue. All are
// asked of the partition's leader.

#include "broker/api/queues/queue_request.h"
#include "broker/queue/job_filter.h"
#include "broker/queue/job_keys.h"
#include "broker/queue/job_search.h"
#include "broker/queue/share_host.h"
#include "broker/replicas/log_walk.h"
#include "broker/replicas/partition_host.h"
#include "kafka/messages/describe_jobs.h"
#include "kafka/messages/list_jobs.h"
#include "kafka/messages/steer_jobs.h"
#include "metadata/result_topics.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;

ErrorCode check_jobs_request(const ShardContext& at, const std::string& topic, bool needs_queue) {
  const metadata::Topic* found = at.cluster().topic(topic);
  if (found == nullptr) return ErrorCode::kUnknownTopicOrPartition;
  const bool is_fit =
      metadata::is_queue(found->configs) || (!needs_queue && metadata::takes_results(found->configs)) ||
      (!needs_queue && metadata::topic_config_value(found->configs, metadata::kTakesDeadLetters) == "true");
  return is_fit ? ErrorCode::kNone : ErrorCode::kInvalidTopicException;
}

std::optional<Offset> jobs_cursor(std::int64_t cursor) {
  return cursor < 0 ? std::nullopt : std::optional(std::min(Offset(cursor), share::kOffsetMax));
}

bool is_sound_listing(const kafka::ListJobsRequest& request) {
  using Request = kafka::ListJobsRequest;
  const bool has_state = request.state != Request::kAnyState;
  if (request.batch ? request.of_letters : request.of_followers) return false;
  const int choices = int{has_state || request.batch} + int{request.id.has_value()} +
                      int{request.origin.has_value()} + int{request.offset >= 0};
  const bool takes_filter = request.state == Request::kWaiting ||
                            (request.state == Request::kUnfinished && !request.has_waiting_filter());
  if ((request.has_filter() && !takes_filter) || request.why < 0 ||
      request.why > kafka::ListJobsResponse::Job::kChildren)
    return false;
  if (request.priority != -1 && (request.state != Request::kReady || request.priority < 0 ||
                                 request.priority >= std::ssize(kPriorities)))
    return false;
  return choices == 1 && request.state >= Request::kAnyState && request.state <= Request::kUnfinished &&
         (!request.of_letters || !has_state || request.state == Request::kDead) && request.jobs_max > 0 &&
         request.jobs_max <= Request::kJobsMax && request.value_bytes_max >= 0;
}

void answer_list_jobs(ShardContext& at, LogId partition, kafka::ListJobsRequest request,
                      std::int64_t deadline_us, std::move_only_function<void(kafka::ListJobsResponse)> done) {
  if (const ErrorCode error = check_jobs_request(at, request.topic, !request.of_letters);
      error != ErrorCode::kNone)
    return done({.error_code = error});
  if (!is_sound_listing(request)) return done({.error_code = ErrorCode::kInvalidRequest});
  if (request.has_filter())
    return filter_jobs(at, partition, std::move(request), deadline_us, std::move(done));
  JobQuery query{.group = letters_group(at.cluster(), request.topic),
                 .of_letters = request.of_letters,
                 .id = std::move(request.id),
                 .origin = std::move(request.origin),
                 .batch = std::move(request.batch),
                 .of_followers = request.of_followers,
                 .cursor = jobs_cursor(request.cursor),
                 .jobs_max = static_cast<std::size_t>(request.jobs_max),
                 .value_bytes_max = static_cast<std::size_t>(request.value_bytes_max),
                 .deadline_us = deadline_us};
  if (request.state != kafka::ListJobsRequest::kAnyState)
    query.state = static_cast<share::JobState>(request.state);
  if (request.priority >= 0) query.priority = static_cast<Priority>(request.priority);
  if (request.offset >= 0) query.offsets.emplace_back(request.offset);
  search_jobs(at, partition, std::move(query),
              [answer_to = std::move(done)](PartitionHost*, kafka::ListJobsResponse found) mutable {
                answer_to(std::move(found));
              });
}

void answer_steer_jobs(ShardContext& at, LogId partition, kafka::SteerJobsRequest request,
                       std::int64_t deadline_us,
                       std::move_only_function<void(kafka::SteerJobsResponse)> done) {
  if (const ErrorCode error = check_jobs_request(at, request.topic, true); error != ErrorCode::kNone)
    return done({.error_code = error});
  if (request.id.has_value() != request.offsets.empty() ||
      request.offsets.size() > kafka::SteerJobsRequest::kJobsMax)
    return done(
        {.error_code = ErrorCode::kInvalidRequest, .error_message = "give an id, or 1 to 1000 offsets"});
  if (request.releases && request.cancels)
    return done(
        {.error_code = ErrorCode::kInvalidRequest, .error_message = "cancel or release, but not both"});
  JobQuery query{.group = request.topic,
                 .id = std::move(request.id),
                 .cursor = jobs_cursor(request.cursor),
                 .jobs_max = kafka::SteerJobsRequest::kJobsMax,
                 .deadline_us = deadline_us};
  for (const std::int64_t offset : request.offsets) query.offsets.emplace_back(offset);
  auto steer = [cancels = request.cancels, releases = request.releases, token = request.token,
                spares_locked = request.spares_locked, runs_followers = request.runs_followers,
                ends_waits = request.ends_waits, spares_signals = request.spares_signals,
                answer_to = std::move(done)](PartitionHost* host,
                                             const kafka::ListJobsResponse& found) mutable {
    if (host == nullptr) return answer_to({.error_code = found.error_code});
    JobAdmin::Request job_admin{.cancels = cancels,
                                .token = token,
                                .releases = releases,
                                .spares_locked = spares_locked,
                                .runs_followers = runs_followers,
                                .ends_waits = ends_waits,
                                .spares_signals = spares_signals};
    for (const auto& job : found.jobs) job_admin.jobs.emplace_back(job.offset);
    std::ranges::sort(job_admin.jobs);
    JobAdmin& admin = host->share()->job_admin();
    std::vector<Offset> cancelled = cancels ? job_admin.jobs : std::vector<Offset>();
    admin.steer(std::move(job_admin), [&admin, named = std::move(cancelled), jobs = found.jobs.size(),
                                       cursor = found.cursor, last = std::move(answer_to)](
                                          ErrorCode error, std::size_t count) mutable {
      last({.error_code = error,
            .error_message = error == ErrorCode::kPolicyViolation
                                 ? "the partition has too many gaps between its jobs; let workers finish some"
                                 : "",
            .found = static_cast<std::int32_t>(std::max(jobs, count)),
            .changed = static_cast<std::int32_t>(count),
            .cursor = cursor,
            .has_locked = error == ErrorCode::kNone &&
                          std::ranges::any_of(named, [&](Offset job) { return admin.is_locked(job); })});
    });
  };
  search_jobs(at, partition, std::move(query), std::move(steer));
}

kafka::DescribeJobsResponse figures_of_jobs(PartitionHost& host) {
  ShareHost& sharing = *host.share();
  const share::JobView view = sharing.view_of(host.name().topic);
  JobStats::Recent recent = sharing.journal().recent(host.name().topic);
  const Offset kept = std::clamp(host.replica()->log_start().next_offset, view.start, view.end);
  const std::int64_t unfinished = view.window.unfinished_in(kept, view.end) -
                                  host.partition().untouched_in_gaps(view.window, kept, view.end);
  const std::int64_t stored = host.partition().gaps().messages_in(kept, view.end);
  kafka::DescribeJobsResponse response{
      .finished = std::max<std::int64_t>(stored - unfinished - view.notes.dead_in(kept, view.end), 0),
      .span_ms = recent.span_ms,
      .succeeded = recent.tries.succeeded,
      .failed = recent.tries.failed,
      .waits_ms = std::move(recent.waits_ms)};
  for (const auto& [worker, jobs] : sharing.journal().workers_of(host.name().topic))
    response.workers.push_back({Slice::copy_of(worker), jobs});
  return response;
}

void answer_describe_jobs(ShardContext& at, LogId partition, const kafka::DescribeJobsRequest& request,
                          std::int64_t deadline_us,
                          std::move_only_function<void(kafka::DescribeJobsResponse)> done) {
  if (const ErrorCode error = check_jobs_request(at, request.topic, true); error != ErrorCode::kNone)
    return done({.error_code = error});
  with_confirmed_lead(at, partition,
                      [&at, counts_keys = request.counts_keys, deadline_us,
                       answer_to = std::move(done)](PartitionHost* host) mutable {
                        if (host == nullptr)
                          return answer_to({.error_code = ErrorCode::kNotLeaderOrFollower});
                        if (counts_keys) return count_keys(at, *host, deadline_us, std::move(answer_to));
                        answer_to(figures_of_jobs(*host));
                      });
}

}  // namespace

void handle(const RequestContext& context, kafka::ListJobsRequest request,
            Respond<kafka::ListJobsResponse> respond) {
  serve_at_partition(context.shard, std::move(request), std::move(respond), answer_list_jobs);
}

void handle(const RequestContext& context, kafka::SteerJobsRequest request,
            Respond<kafka::SteerJobsResponse> respond) {
  if (std::string why = refusal_if_copy(context.shard.cluster(), request.topic); !why.empty())
    return respond({ErrorCode::kPolicyViolation, std::move(why)});
  serve_at_partition(context.shard, std::move(request), std::move(respond), answer_steer_jobs);
}

void handle(const RequestContext& context, kafka::DescribeJobsRequest request,
            Respond<kafka::DescribeJobsResponse> respond) {
  serve_at_partition(context.shard, std::move(request), std::move(respond), answer_describe_jobs);
}

}  // namespace kontiki::broker
