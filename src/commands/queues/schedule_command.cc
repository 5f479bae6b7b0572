// `kontiki schedule`: creates, lists, runs, pauses, resumes and deletes schedules.
#include "calendar/zone.h"
#include "cli/interval.h"
#include "cli/notice.h"
#include "cli/units.h"
#include "commands/common/client_commands.h"
#include "commands/common/common_flags.h"
#include "commands/terminal/shared.h"
#include "kafka_client/jobs/schedules.h"
#include "model/priority.h"

#include <fmt/format.h>

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace kontiki::commands {
namespace {

using ScheduleRequest = kafka::ChangeScheduleRequest;

struct ScheduleOptions {
  std::string_view action;
  kafka::Schedule schedule;
  std::string value;
  bool replaces = false;
  bool json = false;
};

// In UTC if this machine lacks the zone.
std::string schedule_time_text(calendar::Zones& zones, const kafka::Schedule& schedule, std::int64_t ms) {
  if (ms < 0) return "-";
  const auto zone = zones.find(schedule.zone);
  return zone ? zone->text_at(ms) : time_text(ms);
}

std::string next_time_of_schedule(calendar::Zones& zones, const kafka_client::Schedule& schedule) {
  if (schedule.paused) return "paused";
  std::string time = schedule_time_text(zones, schedule, schedule.next_ms);
  if (schedule.problem == nullptr) return time;
  return fmt::format("{} ({})", time, schedule.problem->mark);
}

// Each advice comes once, with the first schedule that needs it.
void print_schedule_problems(Io& io, const std::vector<kafka_client::Schedule>& schedules) {
  std::map<std::string_view, std::vector<const kafka_client::Schedule*>> by_advice;
  for (const kafka_client::Schedule& one : schedules)
    if (one.problem != nullptr) by_advice[one.problem->advice].push_back(&one);
  for (const auto& [advice, its] : by_advice)
    cli::print_notice(io.err, "kontiki: schedule {}{}: {}\n", its.front()->name,
                      its.size() > 1 ? fmt::format(" and {} more", its.size() - 1) : "", advice);
}

Outcome<void> run_schedule_list(Io& io, Session& session, const ScheduleOptions& options) {
  constexpr std::string_view kWhat = "list the schedules";
  auto schedules = session.run(kafka_client::list_schedules(session.client(), options.schedule.queue), kWhat);
  if (!schedules) return unexpected(schedules.error());
  if (auto timed = session.run(kafka_client::add_schedule_times(session.client(), *schedules), kWhat); !timed)
    return timed;
  calendar::Zones zones;
  Table table({"schedule", "queue", "when", "zone", "next", "last"});
  json::array all;
  for (const kafka_client::Schedule& one : *schedules) {
    table.add({one.name, one.queue, one.cron.empty() ? "every " + cli::duration_text(one.every_ms) : one.cron,
               one.zone, next_time_of_schedule(zones, one),
               schedule_time_text(zones, one, one.last_ms) +
                   (one.skipped_ms > one.last_ms ? " (skipped since)" : "")});
    all.push_back(kafka_client::schedule_json(one));
  }
  print_rows(io.out, options.json, all, table, "no schedules; `kontiki schedule create` makes one");
  if (!options.json) print_schedule_problems(io, *schedules);
  return {};
}

std::string schedule_change_text(std::string_view action, const kafka_client::ChangedSchedule& changed) {
  const kafka_client::Schedule& schedule = changed.schedule;
  const std::string subject = fmt::format("schedule {} of queue {}", schedule.name, schedule.queue);
  if (action == ScheduleRequest::kReplace)
    return (changed.is_changed ? "saved " + subject : subject + " is unchanged") +
           (schedule.paused ? "; it is paused" : "");
  if (changed.is_changed) return fmt::format("{}d {}", action, subject);
  if (action == ScheduleRequest::kCreate)
    return subject + " exists already" + (schedule.paused ? ", and is paused" : "");
  return subject + (schedule.paused ? " is paused already" : " is not paused");
}

Outcome<void> run_schedule_change(Io& io, Session& session, const ScheduleOptions& options) {
  kafka::Schedule wanted = options.schedule;
  if (options.action == ScheduleRequest::kCreate) wanted.value = Slice::copy_of(as_bytes(options.value));
  if (options.action == ScheduleRequest::kDelete)
    if (auto confirmed = confirm(io, "delete schedule " + wanted.name); !confirmed) return confirmed;
  const std::string_view action = options.replaces ? ScheduleRequest::kReplace : options.action;
  const auto changed = session.run(kafka_client::change_schedule(session.client(), action, wanted),
                                   fmt::format("{} schedule '{}'", action, wanted.name),
                                   "`kontiki schedule list` shows whether the change was made");
  if (!changed) return unexpected(changed.error());
  if (options.json) {
    print_json(io.out, kafka_client::schedule_json(*changed));
    return {};
  }
  fmt::print(io.out, "{}{}\n", schedule_change_text(action, *changed),
             changed->next_times_ms.empty() ? "" : "; its next times are");
  calendar::Zones zones;
  for (const std::int64_t ms : changed->next_times_ms)
    fmt::print(io.out, "  {}\n", schedule_time_text(zones, changed->schedule, ms));
  print_schedule_problems(io, {changed->schedule});
  return {};
}

Outcome<void> run_schedule_now(Io& io, Session& session, const ScheduleOptions& options) {
  const std::string& name = options.schedule.name;
  const auto schedule =
      session.run(kafka_client::run_schedule(session.client(), name), fmt::format("run schedule '{}'", name),
                  "`kontiki queue job list` shows whether the job was added");
  if (!schedule) return unexpected(schedule.error());
  if (options.json)
    print_json(io.out, kafka_client::schedule_json(*schedule));
  else
    fmt::print(io.out, "added a job of schedule {} to queue {}\n", name, schedule->queue);
  return {};
}

ScheduleOptions& add_schedule_change(Syntax command, std::string_view action) {
  auto& options = runs_connected(command, run_schedule_change);
  options.action = action;
  command.name("NAME", options.schedule.name, "the schedule's name").required();
  return options;
}

void add_schedule_create(Syntax family) {
  const Syntax create = family.command(
      "create", "Add a job to a queue at planned times, and print the next three",
      "kontiki schedule create nightly --queue reports --cron '30 2 * * *' --zone Europe/Berlin --value go\n"
      "kontiki schedule create poll --queue feeds --every 5m --value all");
  ScheduleOptions& options = add_schedule_change(create, ScheduleRequest::kCreate);
  kafka::Schedule& schedule = options.schedule;
  create.name("--queue QUEUE", schedule.queue, "the queue that gets the jobs").required();
  const Syntax times = create.choice("Times");
  times.name("--cron EXPR", schedule.cron,
             "minute, hour, day, month and weekday, such as '30 2 * * mon-fri'");
  const auto take_interval = [&schedule](const std::string& text) -> Syntax::Taken {
    const auto ms = cli::parse_interval_ms(text);
    if (!ms) return unexpected(ms.error());
    schedule.every_ms = *ms;
    return {};
  };
  times.on_value("--every DURATION", take_interval, "an interval, which counts from now");
  create.name("--zone ZONE", schedule.zone, "the time zone of --cron, such as Europe/Berlin (default: UTC)");
  create.text("--value TEXT", options.value, "the value of each job").required();
  create.name("--key KEY", schedule.key, "the key of each job (default: the schedule's name)");
  create.name("--priority LEVEL", schedule.priority,
              fmt::format("the priority of each job: {}", kPriorityForms));
  create.boolean("--skip-unfinished", schedule.skips_unfinished,
                 "skip a time while the last job is unfinished");
  create.boolean("--replace", options.replaces, "change the schedule if it exists; a pause stays");
  create.json(options.json);
}

}  // namespace

void add_schedule_commands(Syntax kontiki) {
  const Syntax family = kontiki.family("schedule", "Add jobs to queues at planned times");
  add_schedule_create(family);

  const Syntax list = family.command("list", "List the schedules with their next and last times",
                                     "kontiki schedule list\nkontiki schedule list --queue reports --json");
  auto& listing = runs_connected(list, run_schedule_list);
  list.name("--queue QUEUE", listing.schedule.queue, "list only the schedules of this queue");
  list.json(listing.json);

  const Syntax run = family.command("run", "Add a schedule's job now; its planned times stay",
                                    "kontiki schedule run nightly");
  auto& running = runs_connected(run, run_schedule_now);
  run.name("NAME", running.schedule.name, "the schedule's name").required();
  run.json(running.json);

  const Syntax pause =
      family.command("pause", "Make no jobs until the schedule is resumed", "kontiki schedule pause nightly");
  pause.json(add_schedule_change(pause, ScheduleRequest::kPause).json);
  const Syntax resume =
      family.command("resume", "Go on with the next planned time; no missed time gets a job",
                     "kontiki schedule resume nightly");
  resume.json(add_schedule_change(resume, ScheduleRequest::kResume).json);
  const Syntax remove = family.command("delete", "Delete a schedule; its jobs stay in the queue",
                                       "kontiki schedule delete nightly");
  remove.json(add_schedule_change(remove, ScheduleRequest::kDelete).json);
  add_yes_flag(remove);
}

}  // namespace kontiki::commands
