// The single jobs of a queue, and its figures.
#include "gateway/admin/handlers.h"
#include "gateway/admin/previews.h"
#include "gateway/admin/text_filters.h"
#include "gateway/messages/job_to_add.h"
#include "kafka_client/jobs/job_json.h"
#include "kafka_client/steps/delivery.h"
#include "kafka_client/steps/shown_steps.h"
#include "kafka_client/steps/signals.h"
#include "metadata/levels.h"
#include "sasl/crypto.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::gateway {
namespace {

constexpr std::size_t kJobsAnswerBytes = 4u << 20;
constexpr std::size_t kSteeredIdsMax = 100;
constexpr std::size_t kSteeredPlacesMax = 1000;
// The ranges of so many jobs fit into the body of the change.
constexpr std::int64_t kPreviewedJobsMax = 10'000;

Outcome<kafka_client::JobSelection> with_encoded_key(kafka_client::JobSelection selection,
                                                     const std::optional<std::string>& base64) {
  if (!base64) return selection;
  if (selection.key) return refuse(Code::kBadRequest, "Give either key or key_base64.");
  selection.key = sasl::from_base64(*base64);
  if (!selection.key)
    return refuse(Code::kBadRequest, "The value of key_base64 is not base64. In a URL, write + as %2B.");
  return selection;
}

Outcome<kafka_client::JobSelection> selection_in_query(const Call& call) {
  // An empty key or error is a filter, too.
  const auto exactly = [&call](std::string_view name) {
    const auto found = call.parameters().find(name);
    return found == call.parameters().end() ? std::nullopt : std::optional(found->second);
  };
  return with_encoded_key({call.parameter("state"), call.parameter("why"), exactly("key"), exactly("error"),
                           call.parameter("sort"), text_filter_in_query(call)},
                          exactly("key_base64"));
}

Outcome<kafka_client::JobSelection> selection_in_body(const json::value& where) {
  kafka_client::JobSelection selection;
  std::optional<std::string> base64;
  std::size_t known = 0;
  const auto read = [&](const char* name, std::optional<std::string>& into) {
    const json::value* field = where.is_object() ? where.get_object().if_contains(name) : nullptr;
    if (field == nullptr || !field->is_string()) return;
    into.emplace(field->get_string());
    ++known;
  };
  read("state", selection.state);
  read("why", selection.why);
  read("key", selection.key);
  read("key_base64", base64);
  read("error", selection.error);
  for (const kafka_client::TextFilterField& one : kafka_client::kTextFilterFields)
    read(one.json, selection.text.*one.text);
  // A field that is misspelled or null must not widen the selection.
  if (known > 0 && known == where.get_object().size()) return with_encoded_key(std::move(selection), base64);
  return refuse(
      Code::kBadRequest,
      "\"where\" must be an object with one or more of the texts state, why, key, key_base64, name, "
      "value_contains, error, error_contains, error_like, batch and after.");
}

Task<Answer> count_queue_jobs(Call& call) {
  const kafka_client::JobSelection selection = co_await selection_in_query(call);
  kafka_client::JobTally tally{.cursor = call.parameter("cursor").value_or("")};
  const kafka_client::Queue queue = co_await kafka_client::find_queue(*call.client, call.arguments[0]);
  co_await call.hold_for_answer(kJobsAnswerBytes);
  co_await kafka_client::count_selected_jobs(*call.client, queue, selection, tally);
  co_return Answer(kafka_client::tally_json(tally));
}

Task<Answer> steer_all_queue_jobs(Call& call, kafka_client::Steer how) {
  const json::value body = co_await call.json_body("where limit cursor dry_run ranges");
  std::string error;
  const JsonFields fields(body, error);
  const kafka_client::JobSelection selection = co_await selection_in_body(fields.field("where"));
  std::int64_t limit = fields.has("limit") ? fields.number("limit", 1, INT64_MAX) : INT64_MAX;
  call.is_dry_run = fields.flag("dry_run");
  kafka_client::JobSweep sweep{.is_dry_run = call.is_dry_run};
  if (call.is_dry_run) limit = std::min(limit, kPreviewedJobsMax);
  // A null must not widen the selection.
  if (body.get_object().contains("ranges"))
    sweep.ranges = kafka_client::joined_ranges(ranges_in(fields, error));
  if (call.is_dry_run && !sweep.ranges.empty()) fields.reject("ranges", "left out in a dry run");
  if (fields.has("cursor")) sweep.cursor = fields.text("cursor");
  co_await check_body(error);
  call.change = json_text(body);
  const kafka_client::Queue queue = co_await kafka_client::find_queue(*call.client, call.arguments[0]);
  const Task<> steering =
      kafka_client::steer_selected_jobs(*call.client, queue, how, selection, limit, sweep);
  Outcome<> steered = co_await attempt(steering);
  if (!steered && sweep.steered.changed > 0)
    steered.error().message += fmt::format(" Jobs that were changed before that: {}.", sweep.steered.changed);
  co_await std::move(steered);
  json::object shown = kafka_client::sweep_json(sweep);
  if (call.is_dry_run) {
    shown["ranges"] = ranges_json(sweep.ranges);
    shown["parents"] = sweep.parents;
  }
  co_return Answer(std::move(shown));
}

Task<Answer> list_queue_jobs(Call& call) {
  const kafka_client::JobSelection selection = co_await selection_in_query(call);
  if (selection.is_empty()) co_await call.required("state");
  const std::int64_t limit = co_await call.number("limit", 50, 1, kafka::ListJobsRequest::kJobsMax);
  const std::string cursor = call.parameter("cursor").value_or("");
  const kafka_client::Queue queue = co_await kafka_client::find_queue(*call.client, call.arguments[0]);
  co_await call.hold_for_answer(kJobsAnswerBytes);
  const kafka_client::JobPage page = co_await kafka_client::list_selected_jobs(
      *call.client, queue, selection, static_cast<std::int32_t>(limit), cursor);
  json::array jobs;
  const std::int64_t now_ms = call.services.loop.clock.wall_ms();
  for (const kafka_client::QueueJob& job : page.jobs)
    jobs.push_back(kafka_client::job_json(queue, job, now_ms));
  json::object shown{{"jobs", std::move(jobs)},
                     {"cursor", page.cursor.empty() ? json::value() : json::value(page.cursor)}};
  if (!selection.text.is_empty()) shown["searched"] = page.searched;
  if (page.has_late_letters) shown["is_complete"] = false;
  co_return Answer(std::move(shown));
}

Task<kafka_client::JobName> job_name_in_query(Call& call) {
  kafka_client::JobName name;
  name.id = call.parameter("id");
  const std::int64_t partition = co_await call.number("partition", 0, 0, INT32_MAX);
  const std::int64_t offset = co_await call.number("offset", 0, 0, INT64_MAX);
  const bool has_offset = call.parameter("offset").has_value();
  if (name.id.has_value() == has_offset || call.parameter("partition").has_value() != has_offset)
    co_await refuse(Code::kBadRequest, "Give the parameter id, or else both partition and offset.");
  name.place = {static_cast<std::int32_t>(partition), offset};
  co_return name;
}

Task<Answer> show_queue_job(Call& call) {
  const kafka_client::JobName name = co_await job_name_in_query(call);
  const kafka_client::Queue queue = co_await kafka_client::find_queue(*call.client, call.arguments[0]);
  co_await call.hold_for_answer(kJobsAnswerBytes);
  const kafka_client::QueueJob job = co_await kafka_client::find_job_with_steps(*call.client, queue, name);
  co_return Answer(kafka_client::job_json(queue, job, call.services.loop.clock.wall_ms()));
}

Task<Answer> list_job_children(Call& call) {
  const kafka_client::JobName name = co_await job_name_in_query(call);
  const Page wanted = co_await Page::of(call);
  const std::string step = co_await call.required("step");
  const kafka_client::ChildChoice choice{step, call.parameter("within").value_or(""), call.parameter("state"),
                                         wanted.skip, wanted.limit};
  const kafka_client::Queue queue = co_await kafka_client::find_queue(*call.client, call.arguments[0]);
  co_await call.hold_for_answer(kJobsAnswerBytes);
  const kafka_client::ChildPage page =
      co_await kafka_client::list_children(*call.client, queue, name, choice);
  co_return Answer(kafka_client::children_json(page));
}

Task<Answer> signal_queue_job(Call& call) {
  const json::value body = co_await call.json_body_with_value("id partition offset name value");
  std::string error;
  const JsonFields fields(body, error);
  kafka_client::JobName name;
  if (fields.has("id") == fields.has("offset") || fields.has("partition") != fields.has("offset"))
    error = R"(give "id", or else both "partition" and "offset")";
  else if (fields.has("id"))
    name.id = fields.text("id");
  else
    name.place = {static_cast<std::int32_t>(fields.number("partition", 0, INT32_MAX)),
                  fields.number("offset", 0, INT64_MAX)};
  kafka_client::JobSignal signal{std::string(fields.text("name"))};
  if (fields.has("value")) signal.value = fields.text("value");
  co_await check_body(error);
  // As for an add, this broker's own metadata spares the signal two requests.
  const QueueToWrite known = co_await queue_to_write(*call.client, call.arguments[0], AddTarget::kQueue);
  if (known.level < metadata::kLevelOfSteps) co_await kafka_client::require_level_of_steps(*call.client);
  const kafka_client::Queue queue{call.arguments[0],
                                  static_cast<std::int32_t>(known.topic->partitions.size()),
                                  *known.settings->queue.rules};
  const kafka_client::SignalledJob job = co_await kafka_client::signal_job(*call.client, queue, name, signal);
  co_return Answer(kafka_client::signalled_json(job));
}

std::vector<kafka_client::JobName> job_names_in(const JsonFields& fields, std::string& error) {
  static const json::array kNoNames;
  const json::array& ids = fields.has("ids") ? fields.array("ids") : kNoNames;
  const json::array& places = fields.has("jobs") ? fields.array("jobs") : kNoNames;
  if (ids.size() > kSteeredIdsMax) fields.reject("ids", fmt::format("at most {} ids", kSteeredIdsMax));
  if (places.size() > kSteeredPlacesMax)
    fields.reject("jobs", fmt::format("at most {} jobs", kSteeredPlacesMax));
  std::vector<kafka_client::JobName> names;
  for (const json::value& id : ids) {
    if (id.is_string())
      names.push_back({.id = std::string(id.get_string())});
    else
      fields.reject("ids", "a list of texts");
  }
  for (const json::value& one : places) {
    const JsonFields place(one, error);
    names.push_back({.place = {static_cast<std::int32_t>(place.number("partition", 0, INT32_MAX)),
                               place.number("offset", 0, INT64_MAX)}});
  }
  return names;
}

Task<Answer> steer_queue_jobs(Call& call, kafka_client::Steer how) {
  const std::string_view known = how == kafka_client::Steer::kRun ? "ids jobs spare_signals" : "ids jobs";
  const json::value body = co_await call.json_body(known);
  std::string error;
  const JsonFields fields(body, error);
  const std::vector<kafka_client::JobName> names = job_names_in(fields, error);
  const bool spares_signals = fields.flag("spare_signals");
  co_await check_body(error);
  call.change = json_text(body);
  const kafka_client::Queue queue = co_await kafka_client::find_queue(*call.client, call.arguments[0]);
  const kafka_client::SteeredJobs steered =
      co_await kafka_client::steer_jobs(*call.client, queue, how, names, spares_signals);
  co_return Answer(kafka_client::steered_json(steered));
}

Task<Answer> show_queue_stats(Call& call) {
  const kafka_client::Queue queue = co_await kafka_client::find_queue(*call.client, call.arguments[0]);
  const kafka_client::QueueStats stats = co_await kafka_client::queue_stats(*call.client, queue);
  co_return Answer(kafka_client::stats_json(queue, stats));
}

Task<Answer> show_queue_keys(Call& call) {
  const kafka_client::Queue queue = co_await kafka_client::find_queue(*call.client, call.arguments[0]);
  const kafka_client::QueueKeys keys = co_await kafka_client::queue_keys(*call.client, queue);
  co_return Answer(kafka_client::keys_json(keys));
}

}  // namespace

void add_job_routes(Routes& routes) {
  routes.add(
      {"GET", "/api/queues/{}/jobs", Effect::kReads,
       "state why key key_base64 name value_contains error error_contains error_like batch after sort limit cursor",
       list_queue_jobs});
  routes.add(
      {"GET", "/api/queues/{}/jobs/count", Effect::kReads,
       "state why key key_base64 name value_contains error error_contains error_like batch after cursor",
       count_queue_jobs});
  routes.add({"POST", "/api/queues/{}/jobs/cancel-all", Effect::kChanges, "",
              [](Call& call) { return steer_all_queue_jobs(call, kafka_client::Steer::kCancel); }});
  routes.add({"POST", "/api/queues/{}/jobs/run-all", Effect::kChanges, "",
              [](Call& call) { return steer_all_queue_jobs(call, kafka_client::Steer::kRun); }});
  routes.add({"GET", "/api/queues/{}/job", Effect::kReads, "id partition offset", show_queue_job});
  routes.add({"GET", "/api/queues/{}/job/children", Effect::kReads,
              "id partition offset step within state skip limit", list_job_children});
  routes.add({"POST", "/api/queues/{}/jobs/signal", Effect::kMessages, "", signal_queue_job});
  routes.add({"POST", "/api/queues/{}/jobs/cancel", Effect::kChanges, "",
              [](Call& call) { return steer_queue_jobs(call, kafka_client::Steer::kCancel); }});
  routes.add({"POST", "/api/queues/{}/jobs/run", Effect::kChanges, "",
              [](Call& call) { return steer_queue_jobs(call, kafka_client::Steer::kRun); }});
  routes.add({"POST", "/api/queues/{}/jobs/release", Effect::kChanges, "",
              [](Call& call) { return steer_queue_jobs(call, kafka_client::Steer::kRelease); }});
  routes.add({"GET", "/api/queues/{}/stats", Effect::kReads, "", show_queue_stats});
  routes.add({"GET", "/api/queues/{}/keys", Effect::kReads, "", show_queue_keys});
}

}  // namespace kontiki::gateway
