// Schedules, for the commands, the HTTP API and backups. Arguments outlive the Tasks.
#pragma once

#include "kafka/messages/schedules.h"
#include "kafka_client/client.h"
#include "records/json_fields.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::kafka_client {

// Why a schedule that is not paused makes no jobs.
struct ScheduleProblem {
  std::string_view mark;    // one word
  std::string_view advice;  // sentences
};

struct Schedule : kafka::Schedule {
  std::int64_t last_ms = -1;  // -1: it has made no job, or its partition's leader has not answered
  const ScheduleProblem* problem = nullptr;  // a constant; add_schedule_times() sets it
  std::int64_t skipped_ms = -1;              // the newest time that it has skipped
};
// By the times that the leader has told. Null if there is none.
const ScheduleProblem* problem_of_schedule(const Schedule& schedule, std::int64_t now_ms);

struct ChangedSchedule {
  Schedule schedule = {};
  bool is_changed = false;  // false: it was as the request wants it
  std::vector<std::int64_t> next_times_ms = {};
};
// `action` is one of kafka::ChangeScheduleRequest. A wrong field fails with Code::kBadRequest, and a name that another
// schedule has with Code::kConflict.
Task<ChangedSchedule> change_schedule(Client& client, std::string_view action,
                                      const kafka::Schedule& schedule);

// Adds one job now, also if the schedule is paused or its last job is unfinished. Calls at the same moment may share a job.
// With the `run` of next_run_of(), a repeat adds no second job.
Task<Schedule> run_schedule(Client& client, const std::string& name, std::int64_t run = 0);
Task<std::int64_t> next_run_of(Client& client, const Schedule& schedule);

// Fails as the creation would for its fields, such as a zone that the broker lacks. Requires that its queue does not exist.
Task<> check_schedule_fields(Client& client, const kafka::Schedule& schedule);
// Before a topic is deleted: a sentence that names its schedules. Empty if it has none, or they cannot be listed.
Task<std::string> schedules_warning(Client& client, const std::string& topic);

// By name, and without their last times. An empty `queue` stands for all.
Task<std::vector<Schedule>> list_schedules(Client& client, const std::string& queue);
// With its last time.
Task<Schedule> find_schedule(Client& client, const std::string& name);
// Asks the leaders for the last and next times. A schedule whose leader does not answer keeps its times, and gets a problem.
Task<> add_schedule_times(Client& client, std::vector<Schedule>& schedules);

boost::json::object schedule_json(const Schedule& schedule);
boost::json::object schedule_json(const ChangedSchedule& changed);
// Reads the fields of schedule_json() that define a schedule.
kafka::Schedule saved_schedule(const records::JsonFields& fields);

}  // namespace kontiki::kafka_client
