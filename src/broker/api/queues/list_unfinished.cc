// ListUnfinished (API key 32022): a page of a share group's unfinished records. Asked of the partition's leader.

#include "kafka/messages/list_unfinished.h"

#include "broker/api/queues/queue_request.h"
#include "broker/queue/steps/step_facts.h"
#include "broker/queue/unfinished_jobs.h"
#include "broker/replicas/partition_host.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker {
namespace {

void answer_unfinished(ShardContext& at, LogId partition, kafka::ListUnfinishedRequest request,
                       std::int64_t deadline_us,
                       std::move_only_function<void(kafka::ListUnfinishedResponse)> done) {
  const bool would_lose_steps = !request.knows_steps && request.group_id == request.topic;
  auto listed = [&at, partition, would_lose_steps, answer = std::move(done)](
                    kafka::ErrorCode error, const UnfinishedJobs& jobs) mutable {
    const PartitionHost* host = at.is_stopped() ? nullptr : at.host(partition);
    if (would_lose_steps && host != nullptr && steps_version_of(host->partition()) != 0)
      return answer({kafka::ErrorCode::kUnsupportedVersion, {}});
    kafka::ListUnfinishedResponse response;
    response.error_code = error;
    response.end_offset = jobs.end.value;
    for (const UnfinishedRun& run : jobs.runs)
      response.runs.push_back({run.first.value, run.last.value, run.deliveries, run.due_ms,
                               run.rank ? run.rank->place.value : -1, run.rank ? run.rank->turn : 0});
    response.has_jobs_aside = host != nullptr && host->partition().moves().waiting().size() > 0;
    answer(std::move(response));
  };
  list_unfinished(at, partition, std::move(request.group_id),
                  Offset(std::max<std::int64_t>(request.from_offset, 0)), kafka::kUnfinishedRunsMax,
                  deadline_us,
                  request.first_offset < 0 ? std::nullopt : std::optional(Offset(request.first_offset)),
                  std::move(listed));
}

}  // namespace

void handle(const RequestContext& context, kafka::ListUnfinishedRequest request,
            Respond<kafka::ListUnfinishedResponse> respond) {
  serve_at_partition(context.shard, std::move(request), std::move(respond), answer_unfinished);
}

}  // namespace kontiki::broker
