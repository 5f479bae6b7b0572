// Schedules: their list; creating, replacing, running, pausing, resuming and deleting them.
#include "cli/interval.h"
#include "gateway/admin/handlers.h"
#include "gateway/admin/sorting.h"
#include "kafka_client/jobs/schedules.h"

#include <fmt/format.h>

#include <string>
#include <utility>
#include <vector>

namespace kontiki::gateway {
namespace {

using ScheduleChange = kafka::ChangeScheduleRequest;

Task<Answer> list_all_schedules(Call& call) {
  const Page wanted = co_await Page::of(call);
  const Sorting sorting = co_await Sorting::of(call, "name queue next_ms last_ms");
  const std::string queue = call.parameter("queue").value_or("");
  Page page = sorting.needed_for(wanted);
  std::vector<kafka_client::Schedule> all = co_await kafka_client::list_schedules(*call.client, queue);
  std::vector<kafka_client::Schedule> on_page;
  for (kafka_client::Schedule& schedule : all)
    if (page.matches(schedule.name) && page.takes_next()) on_page.push_back(std::move(schedule));
  co_await kafka_client::add_schedule_times(*call.client, on_page);
  json::array shown;
  for (const kafka_client::Schedule& schedule : on_page)
    shown.push_back(kafka_client::schedule_json(schedule));
  co_return Answer(json::object{{"total", page.total}, {"schedules", sorting.cut(std::move(shown), wanted)}});
}

Task<Answer> show_one_schedule(Call& call) {
  const kafka_client::Schedule schedule =
      co_await kafka_client::find_schedule(*call.client, call.arguments[0]);
  co_return Answer(kafka_client::schedule_json(schedule));
}

Outcome<kafka::Schedule> schedule_in_body(const json::value& body) {
  std::string error;
  const JsonFields fields(body, error);
  if (int{fields.has("cron")} + int{fields.has("every")} + int{fields.has("every_ms")} != 1)
    return refuse(Code::kBadRequest, "A schedule needs exactly one of the fields cron, every and every_ms.");
  kafka::Schedule schedule;
  schedule.name = fields.text("name");
  schedule.queue = fields.text("queue");
  schedule.value = Slice::copy_of(as_bytes(fields.text("value")));
  schedule.paused = fields.flag("paused");
  schedule.skips_unfinished = fields.flag("skip_unfinished");
  for (const auto& [name, into] :
       {std::pair("cron", &schedule.cron), std::pair("zone", &schedule.zone), std::pair("key", &schedule.key),
        std::pair("priority", &schedule.priority)}) {
    if (!fields.has(name)) continue;
    *into = fields.text(name);
    if (into->empty()) fields.reject(name, "a text that is not empty");
  }
  if (fields.has("every_ms")) schedule.every_ms = fields.number("every_ms", 0, INT64_MAX);
  if (fields.has("every")) {
    const auto every_ms = cli::parse_interval_ms(fields.text("every"));
    if (!every_ms) fields.reject("every", "a duration with its unit, such as \"5s\" or \"1h30m\"");
    schedule.every_ms = every_ms.value_or(0);
  }
  if (auto checked = check_body(error); !checked) return unexpected(std::move(checked.error()));
  return schedule;
}

Task<Answer> define_one_schedule(Call& call, std::string_view action) {
  const bool is_named_by_path = action == ScheduleChange::kReplace;
  const std::string known =
      fmt::format("{}queue cron every every_ms zone value key priority paused skip_unfinished",
                  is_named_by_path ? "must_exist " : "name ");
  json::value body = co_await call.json_body(known);
  if (is_named_by_path) body.get_object()["name"] = call.arguments[0];
  const kafka::Schedule wanted = co_await schedule_in_body(body);
  std::string error;
  const bool must_exist = JsonFields(body, error).flag("must_exist");
  co_await check_body(error);
  if (must_exist) co_await kafka_client::find_schedule(*call.client, wanted.name);
  json::value without_value = body;  // the log has no contents of jobs
  without_value.get_object().erase("value");
  without_value.get_object().erase("key");
  call.change = json_text(without_value);
  const auto created = co_await kafka_client::change_schedule(*call.client, action, wanted);
  co_return Answer(kafka_client::schedule_json(created));
}

Task<Answer> change_one_schedule(Call& call, std::string_view action) {
  if (action != ScheduleChange::kDelete) co_await call.json_body("");
  const kafka::Schedule named{.name = call.arguments[0]};
  const auto changed = co_await kafka_client::change_schedule(*call.client, action, named);
  co_return Answer(kafka_client::schedule_json(changed));
}

Task<Answer> delete_one_schedule(Call& call) {
  if (const std::optional<std::string> queue = call.parameter("queue")) {
    const kafka_client::Schedule found =
        co_await kafka_client::find_schedule(*call.client, call.arguments[0]);
    if (found.queue != *queue)
      co_await refuse(Code::kConflict,
                      fmt::format("The schedule '{}' belongs to the queue '{}', not to '{}'.",
                                  call.arguments[0], found.queue, *queue));
  }
  co_return co_await change_one_schedule(call, ScheduleChange::kDelete);
}

Task<Answer> run_one_schedule(Call& call) {
  const json::value body = co_await call.json_body("dry_run run");
  std::string error;
  const JsonFields fields(body, error);
  call.is_dry_run = fields.flag("dry_run");
  const std::int64_t run = fields.has("run") ? fields.number("run", 1, INT64_MAX) : 0;
  co_await check_body(error);
  if (call.is_dry_run) {
    const kafka_client::Schedule found =
        co_await kafka_client::find_schedule(*call.client, call.arguments[0]);
    json::object shown = kafka_client::schedule_json(found);
    const std::int64_t next = co_await kafka_client::next_run_of(*call.client, found);
    shown["run"] = next;
    co_return Answer(std::move(shown));
  }
  const kafka_client::Schedule schedule =
      co_await kafka_client::run_schedule(*call.client, call.arguments[0], run);
  co_return Answer(kafka_client::schedule_json(schedule));
}

}  // namespace

void add_schedule_routes(Routes& routes) {
  routes.add({"GET", "/api/schedules", Effect::kReads, "queue filter skip limit sort", list_all_schedules});
  routes.add({"POST", "/api/schedules", Effect::kChanges, "",
              [](Call& call) { return define_one_schedule(call, ScheduleChange::kCreate); }});
  routes.add({"PUT", "/api/schedules/{}", Effect::kChanges, "",
              [](Call& call) { return define_one_schedule(call, ScheduleChange::kReplace); }});
  routes.add({"POST", "/api/schedules/{}/run", Effect::kChanges, "", run_one_schedule});
  routes.add({"GET", "/api/schedules/{}", Effect::kReads, "", show_one_schedule});
  routes.add({"DELETE", "/api/schedules/{}", Effect::kChanges, "queue", delete_one_schedule});
  routes.add({"POST", "/api/schedules/{}/pause", Effect::kChanges, "",
              [](Call& call) { return change_one_schedule(call, ScheduleChange::kPause); }});
  routes.add({"POST", "/api/schedules/{}/resume", Effect::kChanges, "",
              [](Call& call) { return change_one_schedule(call, ScheduleChange::kResume); }});
}

}  // namespace kontiki::gateway
