// RunSchedule (API key 32044): adds the job of a schedule now, also if it is paused. The planned times stay as they are.

#include "broker/api/queues/queue_request.h"
#include "broker/queue/schedules/agenda.h"
#include "broker/replicas/log_walk.h"
#include "kafka/messages/schedules.h"

#include <utility>

namespace kontiki::broker {
namespace {

using ScheduleRan = std::move_only_function<void(kafka::RunScheduleResponse)>;

void run_schedule_in(ShardContext& at, PartitionHost* host, const kafka::RunScheduleRequest& request,
                     ScheduleRan done) {
  using enum kafka::ErrorCode;
  if (host == nullptr) return done({kNotLeaderOrFollower});
  const metadata::Schedule* schedule = at.cluster().schedules().find(request.name);
  if (schedule == nullptr || schedule->partition != host->id())
    return done({kResourceNotFound, "the schedule does not exist"});
  if (host->is_copy()) return done({kPolicyViolation, metadata::copy_refusal(request.topic)});
  if (!host->queue_settings().rules)
    return done({kPolicyViolation, "its topic is not a queue any more; set queue.enable=true"});
  const auto runs = static_cast<std::int64_t>(host->partition().moves().runs_of(schedule->id));
  if (request.run < 0 || request.run > runs + 1)
    return done({kInvalidRequest, "run: it must be 0, or one more than the runs so far"});
  if (request.run <= runs) return done({.runs = runs});
  const std::int64_t now_ms = at.clock().due_ms();
  const ProducerStamp stamp =
      partition::schedule_run_stamp(schedule->id, static_cast<std::uint64_t>(request.run));
  host->take_moved(job_of_schedule(*schedule, now_ms, now_ms, stamp), [&at, answer_to = std::move(done)](
                                                                          const MoveAnswer& answer) mutable {
    if (answer.error == kafka::ErrorCode::kNone) ++at.metrics().schedules.jobs;
    answer_to({.error_code = answer.error, .runs = static_cast<std::int64_t>(answer.newest)});
  });
}

void answer_run_schedule(ShardContext& at, LogId partition, kafka::RunScheduleRequest request, std::int64_t,
                         ScheduleRan done) {
  with_confirmed_lead(
      at, partition,
      [&at, wanted = std::move(request), answer_to = std::move(done)](PartitionHost* host) mutable {
        run_schedule_in(at, host, wanted, std::move(answer_to));
      });
}

}  // namespace

void handle(const RequestContext& context, kafka::RunScheduleRequest request,
            Respond<kafka::RunScheduleResponse> respond) {
  serve_at_partition(context.shard, std::move(request), std::move(respond), answer_run_schedule);
}

}  // namespace kontiki::broker
