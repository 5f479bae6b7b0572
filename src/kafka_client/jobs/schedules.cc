#include "kafka_client/jobs/schedules.h"

#include "base/utf8.h"
#include "kafka_client/partition_requests.h"
#include "metadata/levels.h"
#include "metadata/schedules.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

namespace kontiki::kafka_client {
namespace {

constexpr std::int32_t kScheduleChangeMs = 30'000;  // a broker tries so long to get a majority to agree
constexpr std::string_view kListSchedules = "list the schedules";
constexpr std::int64_t kScheduleOverdueMs = 30'000;  // a change of leaders takes less
constexpr std::int64_t kScheduleAheadMs = 60'000;    // clocks may differ by less

constexpr ScheduleProblem kOverdueSchedule{
    "overdue",
    "The job cannot be made. Check that the topic is still a queue, and the disks and clocks in "
    "`kontiki cluster health`. The log of the partition's leader has the reason."};
constexpr ScheduleProblem kScheduleWithoutLeader{
    "unknown", "The leader of the schedule's partition does not answer. See `kontiki cluster health`."};
constexpr ScheduleProblem kScheduleWithoutZone{
    "unknown", "The leader of the schedule's partition lacks its time zone. Install tzdata on each broker."};
constexpr ScheduleProblem kCopiedSchedule{
    "copy", "The queue is a mirror's copy. The schedule rests here until `kontiki mirror promote`."};
constexpr ScheduleProblem kRestingSchedule{
    "resting",
    "A clock was ahead, and the schedule waits for that time. To start it now, delete it and create it again. "
    "The times that got their job early then get another."};

// A request cannot carry other texts.
Outcome<> check_schedule_texts(const kafka::Schedule& schedule) {
  constexpr std::size_t kBytesMax = INT16_MAX;
  for (const auto& [field, text] :
       {std::pair("name", &schedule.name), std::pair("queue", &schedule.queue),
        std::pair("cron", &schedule.cron), std::pair("zone", &schedule.zone), std::pair("key", &schedule.key),
        std::pair("priority", &schedule.priority), std::pair("creator", &schedule.creator)})
    if (text->size() > kBytesMax || !is_utf8(*text))
      return refuse(Code::kBadRequest,
                    fmt::format("The {} of a schedule must be a short text in UTF-8.", field));
  return {};
}

Outcome<> check_schedule_change(const kafka::ChangeScheduleResponse& response, std::string_view action) {
  using enum kafka::ErrorCode;
  const kafka::ErrorCode error = response.error_code;
  if (error != kInvalidRequest && error != kDuplicateResource && error != kUnknownTopicOrPartition)
    return check(error, action, response.error_message);
  const Code code = error == kInvalidRequest      ? Code::kBadRequest
                    : error == kDuplicateResource ? Code::kConflict
                                                  : Code::kNoTopic;
  const std::string& why = response.error_message;
  return refuse(code, fmt::format("Cannot {}: {}{}", action, why, why.ends_with('.') ? "" : "."));
}

Task<std::vector<Schedule>> list_schedule_pages(Client& client, kafka::ListSchedulesRequest& request) {
  const kafka::Schedule named{.name = request.name, .queue = request.queue};
  co_await check_schedule_texts(named);
  co_await client.require_kontiki(kListSchedules);
  std::vector<Schedule> all;
  while (true) {
    kafka::ListSchedulesResponse page = co_await client.ask_any(request);
    co_await client.check_needing(page.error_code, kListSchedules,
                                  Need(AclOperation::kDescribe, request.queue));
    for (kafka::Schedule& schedule : page.schedules) all.push_back({std::move(schedule)});
    if (!page.has_more || page.schedules.empty()) co_return all;
    request.after = all.back().name;
  }
}

Task<> ask_schedule_times(Client& client, std::int32_t leader, const std::vector<Schedule*>& schedules) {
  for (std::size_t next = 0; next < schedules.size();) {
    kafka::ScheduleTimesRequest request;
    std::map<std::string_view, Schedule*> asked;
    for (; next < schedules.size() && asked.size() < kafka::ScheduleTimesRequest::kNamesMax; ++next) {
      request.names.push_back(schedules[next]->name);
      asked[schedules[next]->name] = schedules[next];
    }
    const kafka::ScheduleTimesResponse response = co_await client.call(leader, request);
    co_await check(response.error_code, kListSchedules);
    for (const kafka::ScheduleTimesResponse::Times& times : response.schedules) {
      const auto schedule = asked.find(times.name);
      if (schedule == asked.end()) continue;
      schedule->second->last_ms = times.last_ms;
      if (times.skipped_ms > 0) schedule->second->skipped_ms = times.skipped_ms;
      schedule->second->next_ms = times.next_ms;
      schedule->second->problem = problem_of_schedule(*schedule->second, client.loop().clock.wall_ms());
      if (times.is_of_copy && !schedule->second->paused) schedule->second->problem = &kCopiedSchedule;
    }
  }
}

// Any broker counts the next times from now. Only the leader knows which of them have their job already.
void begin_at_next_job(const Schedule& schedule, std::vector<std::int64_t>& times_ms) {
  const std::size_t count = times_ms.size();
  if (std::erase_if(times_ms, [&](std::int64_t ms) { return ms < schedule.next_ms; }) == 0) return;
  if (times_ms.empty()) times_ms.push_back(schedule.next_ms);
  while (schedule.every_ms > 0 && times_ms.size() < count)
    times_ms.push_back(times_ms.back() + schedule.every_ms);
}

}  // namespace

const ScheduleProblem* problem_of_schedule(const Schedule& schedule, std::int64_t now_ms) {
  if (schedule.paused) return nullptr;
  if (schedule.next_ms < 0) return &kScheduleWithoutZone;
  if (now_ms - schedule.next_ms > kScheduleOverdueMs) return &kOverdueSchedule;
  const std::int64_t reached_ms = schedule.every_ms > 0 ? schedule.next_ms - schedule.every_ms
                                                        : std::max(schedule.last_ms, schedule.created_ms);
  return reached_ms - now_ms > kScheduleAheadMs ? &kRestingSchedule : nullptr;
}

Task<ChangedSchedule> change_schedule(Client& client, std::string_view action,
                                      const kafka::Schedule& schedule) {
  co_await check_schedule_texts(schedule);
  const std::string what = fmt::format("{} schedule '{}'", action, schedule.name);
  co_await client.require_kontiki(what);
  // An older broker would leave them out.
  if (!schedule.key.empty() || priority_in_header(schedule.priority) != Priority::kNormal) {
    const std::uint32_t level = co_await client.feature_level();
    if (level < metadata::kLevelOfScheduleDetails)
      co_await refuse(Code::kBadRequest,
                      fmt::format("Cannot {}: {}.", what, kafka::kScheduleDetailsNeedLevel));
  }
  const kafka::ChangeScheduleRequest request{std::string(action), schedule, client.loop().clock.wall_ms()};
  const Wait wait{kScheduleChangeMs};
  kafka::ChangeScheduleResponse response = co_await client.ask_any(request, wait);
  co_await check_schedule_change(response, what);
  std::vector<Schedule> changed(1);
  changed.front() = {std::move(response.schedule)};
  const bool is_new = action == kafka::ChangeScheduleRequest::kCreate && response.changed;
  if (!is_new && action != kafka::ChangeScheduleRequest::kDelete)
    co_await add_schedule_times(client, changed);
  begin_at_next_job(changed.front(), response.next_times_ms);
  ChangedSchedule result{std::move(changed.front()), response.changed, std::move(response.next_times_ms)};
  co_return result;
}

Task<std::int64_t> next_run_of(Client& client, const Schedule& schedule) {
  const std::string action = fmt::format("run schedule '{}'", schedule.name);
  const kafka::RunScheduleRequest request{schedule.queue, schedule.partition, schedule.name};
  const kafka::RunScheduleResponse before = co_await ask_partition(client, request, action);
  co_return before.runs + 1;
}

Task<Schedule> run_schedule(Client& client, const std::string& name, std::int64_t run) {
  Schedule schedule = co_await find_schedule(client, name);
  if (run == 0) run = co_await next_run_of(client, schedule);
  const std::string action = fmt::format("run schedule '{}'", name);
  const kafka::RunScheduleRequest request{schedule.queue, schedule.partition, name, run};
  co_await ask_partition(client, request, action);
  co_return schedule;
}

// A broker checks the fields before it looks for the queue. No queue has this partition, so nothing is created.
Task<> check_schedule_fields(Client& client, const kafka::Schedule& schedule) {
  kafka::Schedule probe = schedule;
  probe.partition = INT32_MAX;
  const auto creating = change_schedule(client, kafka::ChangeScheduleRequest::kCreate, probe);
  auto created = co_await attempt(creating);
  if (!created && created.error().code != Code::kNoTopic) co_await std::move(created);
}

Task<std::string> schedules_warning(Client& client, const std::string& topic) {
  constexpr std::size_t kNamedMax = 10;
  const auto listing = list_schedules(client, topic);
  const auto schedules = co_await attempt(listing);
  if (topic.empty() || !schedules || schedules->empty()) co_return "";
  std::vector<std::string> names;
  for (const Schedule& schedule : *schedules)
    if (names.size() < kNamedMax) names.push_back(schedule.name);
  if (schedules->size() > kNamedMax)
    names.push_back(fmt::format("and {} more", schedules->size() - kNamedMax));
  co_return fmt::format("The schedules of {} are deleted with it: {}.", topic, fmt::join(names, ", "));
}

Task<std::vector<Schedule>> list_schedules(Client& client, const std::string& queue) {
  kafka::ListSchedulesRequest request{.queue = queue};
  co_return co_await list_schedule_pages(client, request);
}

Task<Schedule> find_schedule(Client& client, const std::string& name) {
  kafka::ListSchedulesRequest request{.name = name};
  std::vector<Schedule> found;
  if (!name.empty()) found = co_await list_schedule_pages(client, request);
  if (found.empty()) co_await refuse(Code::kNotFound, fmt::format("There is no schedule '{}'.", name));
  co_await add_schedule_times(client, found);
  co_return std::move(found.front());
}

Task<> add_schedule_times(Client& client, std::vector<Schedule>& schedules) {
  std::map<TopicPartition, std::vector<Schedule*>> by_partition;
  for (Schedule& schedule : schedules) {
    by_partition[{schedule.queue, schedule.partition}].push_back(&schedule);
    if (!schedule.paused) schedule.problem = &kScheduleWithoutLeader;  // until it answers
  }
  std::vector<TopicPartition> partitions;
  partitions.reserve(by_partition.size());
  for (const auto& [partition, its] : by_partition) partitions.push_back(partition);
  const auto finding = client.by_leader(std::move(partitions));
  const auto leaders = co_await attempt(finding);
  if (!leaders) co_return;
  for (const auto& [leader, led] : *leaders) {
    std::vector<Schedule*> asked;
    for (const TopicPartition& partition : led)
      asked.insert(asked.end(), by_partition[partition].begin(), by_partition[partition].end());
    const auto asking = ask_schedule_times(client, leader, asked);
    const auto answered = co_await attempt(asking);
    if (!answered) client.forget_topics();
  }
}

boost::json::object schedule_json(const Schedule& schedule) {
  using boost::json::value;
  const bool has_cron = !schedule.cron.empty();
  return {{"name", schedule.name},
          {"queue", schedule.queue},
          {"partition", schedule.partition},
          {"cron", has_cron ? value(schedule.cron) : value()},
          {"every_ms", has_cron ? value() : value(schedule.every_ms)},
          {"zone", schedule.zone},
          {"value", schedule.value ? value(as_text(schedule.value->bytes())) : value()},
          {"key", schedule.key.empty() ? value() : value(schedule.key)},
          {"priority", priority_name(priority_in_header(schedule.priority))},
          {"creator", schedule.creator.empty() ? value() : value(schedule.creator)},
          {"paused", schedule.paused},
          {"skip_unfinished", schedule.skips_unfinished},
          {"created_ms", schedule.created_ms},
          {"next_ms", records::number_json(schedule.next_ms)},
          {"last_ms", records::number_json(schedule.last_ms)},
          {"skipped_ms", records::number_json(schedule.skipped_ms)},
          {"problem", schedule.problem != nullptr ? value(schedule.problem->mark) : value()},
          {"advice", schedule.problem != nullptr ? value(schedule.problem->advice) : value()}};
}

boost::json::object schedule_json(const ChangedSchedule& changed) {
  boost::json::object all = schedule_json(changed.schedule);
  all["changed"] = changed.is_changed;
  all["next_times_ms"] = boost::json::array(changed.next_times_ms.begin(), changed.next_times_ms.end());
  return all;
}

kafka::Schedule saved_schedule(const records::JsonFields& fields) {
  kafka::Schedule schedule;
  schedule.name = fields.text("name");
  schedule.queue = fields.text("queue");
  schedule.partition = static_cast<std::int32_t>(fields.number("partition", 0, INT32_MAX));
  if (fields.has("cron"))
    schedule.cron = fields.text("cron");
  else
    schedule.every_ms = fields.number("every_ms", 1, metadata::kScheduleTimeMsMax);
  schedule.zone = fields.text("zone");
  schedule.value = Slice::copy_of(as_bytes(fields.text("value")));
  schedule.created_ms = fields.number("created_ms", 0, metadata::kScheduleTimeMsMax);
  schedule.paused = fields.flag("paused");
  schedule.skips_unfinished = fields.flag("skip_unfinished");
  if (fields.has("key")) schedule.key = fields.text("key");
  if (fields.has("priority") && fields.text("priority") != "normal")
    schedule.priority = fields.text("priority");
  if (fields.has("creator")) schedule.creator = fields.text("creator");
  return schedule;
}

}  // namespace kontiki::kafka_client
