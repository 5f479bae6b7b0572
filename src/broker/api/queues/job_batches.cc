// DescribeBatches and ListResults (API keys 32060 and 32061). Asked of the partition's leader.

#include "kafka/messages/job_batches.h"

#include "broker/api/queues/queue_request.h"
#include "broker/queue/job_batch_results.h"
#include "broker/queue/shown_results.h"
#include "broker/replicas/log_walk.h"
#include "metadata/result_topics.h"
#include "partition/job_batches/job_batch_queries.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using JobBatchesDone = std::move_only_function<void(kafka::DescribeBatchesResponse)>;

constexpr std::int64_t kLookAtResultsUs = 2'000;

kafka::DescribeBatchesResponse::Batch shown_batch(const partition::JobBatches& batches,
                                                  partition::JobBatchNumber number) {
  const partition::RunTally members = batches.members().tally_of(number);
  const std::int64_t accepted = members.succeeded - partition::accepted_repeats(batches.members(), number);
  return {batches.all().at(number).name, members.open, accepted, members.failed};
}

void add_newest_batches(const partition::JobBatches& batches, const kafka::DescribeBatchesRequest& request,
                        kafka::DescribeBatchesResponse& response) {
  const auto& all = batches.all();
  auto at = request.cursor < 0 ? all.end() : all.upper_bound(partition::JobBatchNumber(request.cursor));
  while (at != all.begin() && std::ssize(response.batches) < request.count_max)
    response.batches.push_back(shown_batch(batches, (--at)->first));
  if (at != all.begin()) response.cursor = std::prev(at)->first.value;
}

void add_accepted_members(const partition::JobRuns& members, partition::JobBatchNumber batch,
                          const kafka::DescribeBatchesRequest& request,
                          kafka::DescribeBatchesResponse& response) {
  const Offset from = std::clamp(Offset(request.cursor), Offset(0), share::kOffsetMax);
  for (auto run = members.next_of(batch, from); run; run = members.next_of(batch, run->last + 1)) {
    if (!run->state.is_accepted()) continue;
    for (Offset job = run->first; job <= run->last; ++job) {
      if (std::ssize(response.accepted) == request.count_max) return void(response.cursor = job.value);
      response.accepted.push_back(job.value);
    }
  }
}

void add_members_by_first_add(const partition::JobRuns& members, partition::JobBatchNumber batch,
                              const kafka::DescribeBatchesRequest& request,
                              kafka::DescribeBatchesResponse& response) {
  const Offset from = std::clamp(Offset(request.cursor), Offset(0), share::kOffsetMax);
  const auto count = static_cast<std::size_t>(request.count_max);
  for (const auto& [first_add, job] : partition::accepted_by_first_add(members, batch, from, count + 1)) {
    if (response.accepted.size() == count) return void(response.cursor = first_add.value);
    response.accepted.push_back(job.value);
    response.first_adds.push_back(first_add.value);
  }
}

void add_first_members(const partition::JobBatches& batches, const kafka::DescribeBatchesRequest& request,
                       kafka::DescribeBatchesResponse& response) {
  for (const std::string& name : request.maybe_empty) {
    const auto batch = batches.find(name);
    const auto first = batch ? batches.members().next_of(*batch, Offset(0)) : std::nullopt;
    response.first_members.push_back(first ? first->first.value : -1);
  }
}

// A member counts as accepted before its result has reached its topic.
void answer_when_stored(ShardContext& at, LogId partition, kafka::DescribeBatchesResponse response,
                        std::int64_t deadline_us, JobBatchesDone done) {
  const PartitionHost* host = at.is_stopped() ? nullptr : at.host(partition);
  if (host == nullptr || !host->serves()) return done({ErrorCode::kNotLeaderOrFollower});
  if (std::ranges::none_of(response.accepted,
                           [host](std::int64_t job) { return has_moving_result(*host, Offset(job)); }))
    return done(std::move(response));
  if (at.clock().monotonic_us() >= deadline_us) return done({ErrorCode::kRequestTimedOut});
  at.deadlines().after(kLookAtResultsUs, [&at, partition, deadline_us, page = std::move(response),
                                          answer = std::move(done)]() mutable {
    answer_when_stored(at, partition, std::move(page), deadline_us, std::move(answer));
  });
}

void answer_batches(ShardContext& at, LogId partition, kafka::DescribeBatchesRequest request,
                    std::int64_t deadline_us, JobBatchesDone done) {
  if (metadata::queue_named(at.cluster(), request.topic) == nullptr)
    return done({ErrorCode::kInvalidTopicException});
  if (request.count_max < 1 || request.count_max > kafka::DescribeBatchesRequest::kCountMax ||
      (request.lists_accepted && !request.name))
    return done({ErrorCode::kInvalidRequest});
  auto describe = [&at, partition, deadline_us, asked = std::move(request),
                   answer = std::move(done)](PartitionHost* host) mutable {
    if (host == nullptr) return answer({ErrorCode::kNotLeaderOrFollower});
    const partition::JobBatches& batches = host->partition().batches();
    kafka::DescribeBatchesResponse response;
    if (!asked.maybe_empty.empty()) {
      add_first_members(batches, asked, response);
    } else if (!asked.name) {
      add_newest_batches(batches, asked, response);
    } else if (const auto batch = batches.find(*asked.name)) {
      response.batches.push_back(shown_batch(batches, *batch));
      response.lacks_members = batches.lacks_members(*asked.name);
      const auto add_members = asked.by_first_add ? add_members_by_first_add : add_accepted_members;
      if (asked.lists_accepted) add_members(batches.members(), *batch, asked, response);
    }
    answer_when_stored(at, partition, std::move(response), deadline_us, std::move(answer));
  };
  with_confirmed_lead(at, partition, std::move(describe));
}

void answer_results(ShardContext& at, LogId partition, kafka::ListResultsRequest request,
                    std::int64_t deadline_us,
                    std::move_only_function<void(kafka::ListResultsResponse)> done) {
  const metadata::Topic* topic = at.cluster().topic(request.topic);
  if (topic == nullptr) return done({ErrorCode::kUnknownTopicOrPartition});
  if (!metadata::takes_results(topic->configs)) return done({ErrorCode::kInvalidTopicException});
  if (request.jobs.empty() || request.jobs.size() > kafka::ListResultsRequest::kJobsMax ||
      std::set<std::int64_t>(request.jobs.begin(), request.jobs.end()).size() != request.jobs.size())
    return done({ErrorCode::kInvalidRequest});
  list_results(at, partition, std::move(request), deadline_us, std::move(done));
}

}  // namespace

void handle(const RequestContext& context, kafka::DescribeBatchesRequest request,
            Respond<kafka::DescribeBatchesResponse> respond) {
  serve_at_partition(context.shard, std::move(request), std::move(respond), answer_batches);
}

void handle(const RequestContext& context, kafka::ListResultsRequest request,
            Respond<kafka::ListResultsResponse> respond) {
  serve_at_partition(context.shard, std::move(request), std::move(respond), answer_results);
}

}  // namespace kontiki::broker
