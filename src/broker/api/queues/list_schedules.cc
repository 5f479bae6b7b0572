// ListSchedules (API key 32031), which any broker takes, and ScheduleTimes (32038), which the leaders answer.

#include "broker/api/handlers.h"
#include "broker/api/hidden_topics.h"
#include "broker/api/queues/shown_schedule.h"
#include "broker/queue/queues.h"
#include "broker/queue/schedules/scheduler.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/gather.h"
#include "broker/shard/shard_context.h"
#include "metadata/queues.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::size_t kSchedulePageMax = 500;
constexpr std::size_t kSchedulePageBytesMax = 1u << 20;

struct AskedSchedule {
  std::size_t shard = 0;
  LogId partition;
  Index id;
  std::optional<kafka::ScheduleTimesResponse::Times> times = {};
};

void read_schedule_times(ShardContext& at, AskedSchedule& asked) {
  const PartitionHost* host = at.host(asked.partition);
  const metadata::Schedule* schedule = at.cluster().schedules().find(asked.partition, asked.id);
  if (host == nullptr || !host->serves() || schedule == nullptr) return;
  const partition::Moves& moves = host->partition().moves();
  const std::int64_t last_ms = std::max(moves.last_time_of(asked.id),
                                        moves.last_time_of(partition::copied_schedule_id(schedule->name)));
  auto& times = asked.times.emplace();
  times.name = schedule->name;
  times.is_of_copy = host->is_copy();
  if (last_ms > 0) times.last_ms = last_ms;
  times.skipped_ms = moves.skipped_time_of(asked.id);
  // The first time without a job shows since when a schedule fails, although only a newer time may get one.
  PlannedTimes& planner = at.queues().scheduler().times();
  if (const auto timetable = planner.timetable_of(*schedule); timetable && !schedule->is_paused)
    times.next_ms = timetable->next(std::max(schedule->since_ms, moves.done_until(asked.id, schedule->name)));
}

}  // namespace

const std::string& queue_of_schedule(const metadata::Cluster& cluster, const metadata::Schedule& schedule) {
  return cluster.partition(schedule.partition)->topic->name;
}

const metadata::Schedule* visible_schedule(const metadata::Cluster& cluster, const CallerRef& caller,
                                           const std::string& name) {
  const metadata::Schedule* schedule = cluster.schedules().find(name);
  if (schedule == nullptr || caller == nullptr) return schedule;
  return hides_topic(*caller, queue_of_schedule(cluster, *schedule)) ? nullptr : schedule;
}

ShownSchedule shown_schedule(ShardContext& shard, const CallerRef& caller, const metadata::Schedule& schedule,
                             std::size_t times) {
  const metadata::PartitionRef place = *shard.cluster().partition(schedule.partition);
  ShownSchedule shown{{.name = schedule.name,
                       .queue = place.topic->name,
                       .partition = place.partition,
                       .cron = schedule.cron,
                       .every_ms = schedule.every_ms,
                       .zone = schedule.zone,
                       .created_ms = schedule.created_ms,
                       .paused = schedule.is_paused,
                       .skips_unfinished = schedule.skips_unfinished}};
  if (schedule.priority != Priority::kNormal) shown.schedule.priority = priority_name(schedule.priority);
  if (caller == nullptr ||
      caller->may(metadata::AclOperation::kRead, metadata::AclResource::kTopic, place.topic->name)) {
    shown.schedule.value = Slice::copy_of(as_bytes(schedule.value));
    shown.schedule.key = schedule.key;
    shown.schedule.creator = schedule.creator;
  }
  const auto timetable = shard.queues().scheduler().times().timetable_of(schedule);
  if (!timetable || schedule.is_paused || times == 0) return shown;
  for (std::int64_t ms = std::max(schedule.since_ms, shard.clock().wall_ms());
       shown.next_times_ms.size() < times;)
    shown.next_times_ms.push_back(ms = timetable->next(ms));
  shown.schedule.next_ms = shown.next_times_ms.front();
  return shown;
}

void handle(const RequestContext& context, kafka::ListSchedulesRequest request,
            Respond<kafka::ListSchedulesResponse> respond) {
  ShardContext& shard = context.shard;
  const metadata::Cluster& cluster = shard.cluster();
  kafka::ListSchedulesResponse response;
  if (!request.queue.empty() && cluster.topic(request.queue) == nullptr)
    response.error_code = kafka::ErrorCode::kUnknownTopicOrPartition;
  shard.count_error(response.error_code);
  if (response.error_code != kafka::ErrorCode::kNone) return respond(response);

  std::map<LogId, bool> is_listed;  // by partition, so that the rights are checked once for each
  const auto lists = [&](const metadata::Schedule& schedule) {
    const auto [at, is_new] = is_listed.try_emplace(schedule.partition);
    if (is_new)
      at->second = (request.queue.empty() || request.queue == queue_of_schedule(cluster, schedule)) &&
                   visible_schedule(cluster, context.caller, schedule.name) != nullptr;
    return at->second;
  };
  const auto& all = cluster.schedules().all();
  auto [next, end] = request.name.empty() ? std::pair(all.upper_bound(request.after), all.end())
                                          : all.equal_range(request.name);
  for (std::size_t bytes = 0; next != end; ++next) {
    if (!lists(next->second)) continue;
    response.has_more = response.schedules.size() == kSchedulePageMax || bytes >= kSchedulePageBytesMax;
    if (response.has_more) break;
    response.schedules.push_back(shown_schedule(shard, context.caller, next->second, 1).schedule);
    bytes += next->second.value.size();
  }
  respond(response);
}

void handle(const RequestContext& context, kafka::ScheduleTimesRequest request,
            Respond<kafka::ScheduleTimesResponse> respond) {
  ShardContext& shard = context.shard;
  if (request.names.size() > kafka::ScheduleTimesRequest::kNamesMax) {
    shard.count_error(kafka::ErrorCode::kInvalidRequest);
    return respond({.error_code = kafka::ErrorCode::kInvalidRequest});
  }
  std::vector<AskedSchedule> asked;
  for (const std::string& name : request.names)
    if (const metadata::Schedule* schedule = visible_schedule(shard.cluster(), context.caller, name))
      asked.push_back({shard.shard_of(schedule->partition), schedule->partition, schedule->id});
  gather<AskedSchedule>(shard, std::move(asked), read_schedule_times,
                        [respond = std::move(respond)](std::vector<AskedSchedule> all) mutable {
                          kafka::ScheduleTimesResponse response;
                          for (AskedSchedule& one : all)
                            if (one.times) response.schedules.push_back(std::move(*one.times));
                          respond(response);
                        });
}

}  // namespace kontiki::broker
