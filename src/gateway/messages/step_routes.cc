// POST /queues/{queue}/steps: the worker that holds a job reads its steps, saves one, or gives the job back to wait.
#include "gateway/messages/step_routes.h"

#include "cli/units.h"
#include "gateway/messages/handlers.h"
#include "gateway/messages/job_to_add.h"
#include "gateway/messages/verdicts.h"
#include "kafka_client/steps/step_json.h"

#include <array>

namespace kontiki::gateway {
namespace {

using kafka_client::Delivery;

constexpr std::size_t kStepsAnswerBytes = 4u << 20;
constexpr auto kReadFields = std::to_array<std::string_view>({"receipt", "action"});
constexpr auto kSaveFields =
    std::to_array<std::string_view>({"receipt", "action", "name", "value", "is_error"});
constexpr auto kCursorFields = std::to_array<std::string_view>({"receipt", "action", "value"});
constexpr auto kWaitFields = std::to_array<std::string_view>({"receipt", "action", "for"});
constexpr auto kAwaitedFields = std::to_array<std::string_view>({"kind", "name", "time"});

Task<Answer> answer_with_steps(Call& call, const Delivery& delivery, const json::value& body) {
  std::string error;
  only_fields(body, kReadFields, error);
  co_await check_body(error);
  // Most jobs have few steps, and a worker reads those of many jobs at once.
  co_await call.hold_for_answer(kStepsAnswerBytes);
  call.count_answer(0);
  const JobSteps steps = co_await kafka_client::read_steps(*call.client, delivery);
  json::array all = co_await kafka_client::steps_json_for_worker(steps);
  json::object shown;
  shown["steps"] = std::move(all);
  co_return Answer(json::value(std::move(shown)));
}

Task<Answer> save_one_step(Call& call, const Delivery& delivery, const json::value& body) {
  std::string error;
  const JsonFields fields = only_fields(body, kSaveFields, error);
  const std::string_view name = fields.text("name"), value = fields.text("value");
  const bool is_error = fields.flag("is_error");
  co_await check_body(error);
  const std::optional<JobStep> stored =
      co_await kafka_client::save_step(*call.client, delivery, name, value, is_error);
  if (!stored) co_return Answer::of_text(std::string(R"({"is_repeat":false})"));
  json::object shown;
  shown["is_repeat"] = true;
  kafka_client::set_bytes_field(shown, "value", stored->value.text());
  if (stored->state == StepState::kFailed) shown["is_error"] = true;
  co_return Answer(json::value(std::move(shown)));
}

Task<Answer> save_job_cursor(Call& call, const Delivery& delivery, const json::value& body) {
  std::string error;
  const std::string_view value = only_fields(body, kCursorFields, error).text("value");
  co_await check_body(error);
  co_await kafka_client::save_cursor(*call.client, delivery, value);
  co_return Answer::of_text(std::string("{}"));
}

kafka_client::StepWait step_wait_in(const json::value& entry, std::string& error) {
  const JsonFields fields = only_fields(entry, kAwaitedFields, error);
  const StepKind kind = kafka_client::step_kind_named(fields.text("kind")).value_or(StepKind::kValue);
  if (!is_wait(kind)) fields.reject("kind", "sleep, signal or call");
  if (kind == StepKind::kSleep && !fields.has("time")) fields.reject("time", "given for a sleep");
  if (kind == StepKind::kCall && fields.has("time"))
    fields.reject("time", "left out for a call, which has its own timeout");
  return {kind, std::string(fields.text("name")), wait_time_in(fields, "time")};
}

Task<Answer> let_job_wait(Call& call, const Delivery& delivery, const json::value& body) {
  std::string error;
  const JsonFields fields = only_fields(body, kWaitFields, error);
  const std::vector<kafka_client::StepWait> waits = step_waits_in(fields, error);
  co_await check_body(error);
  co_await kafka_client::wait_in_steps(*call.client, delivery, waits);
  co_return Answer::of_text(std::string("{}"));
}

Task<Answer> serve_steps(Call& call) {
  const json::value body = co_await call.json_body_with_value("receipt action name value is_error for");
  std::string error;
  const JsonFields fields(body, error);
  const std::string_view action = fields.text("action");
  fields.text("receipt");
  co_await check_body(error);
  Delivery delivery{call.arguments[0]};
  delivery.receipt = co_await receipt_in(fields.field("receipt"));
  if (action == "save") co_return co_await save_one_step(call, delivery, body);
  if (action == "read") co_return co_await answer_with_steps(call, delivery, body);
  if (action == "wait") co_return co_await let_job_wait(call, delivery, body);
  if (action != "save_cursor") fields.reject("action", "read, save, save_cursor or wait");
  co_await check_body(error);
  co_return co_await save_job_cursor(call, delivery, body);
}

}  // namespace

std::optional<std::int64_t> wait_time_in(const JsonFields& fields, std::string_view name) {
  if (!fields.has(name)) return std::nullopt;
  const std::string text(fields.text(name));
  const std::int64_t ms = delay_in(text) ? cli::parse_duration_ms(text).value_or(-1) : -1;
  if (ms < 0 || ms > kStepWaitMsMax)
    fields.reject(name, R"(a time of at most 366 days with its unit, such as "500ms" or "10m")");
  return ms;
}

std::vector<kafka_client::StepWait> step_waits_in(const JsonFields& fields, std::string& error) {
  std::vector<kafka_client::StepWait> waits;
  for (const json::value& entry : fields.array("for")) waits.push_back(step_wait_in(entry, error));
  return waits;
}

Task<> AttachedSteps::read(Client& client, const std::vector<kafka_client::Job>& jobs) {
  std::vector<std::pair<const kafka_client::Receipt*, Task<JobSteps>>> reads;
  for (const kafka_client::Job& job : jobs) {
    if (!job.steps.empty()) {
      if (const auto steps = decode_steps(job.steps.bytes())) keep(job.receipt, *steps);
      continue;
    }
    if (!job.has_steps || jobs_left_ == 0) continue;
    --jobs_left_;
    reads.emplace_back(&job.receipt,
                       kafka_client::peek_steps(client, {std::string(job.record.topic), job.receipt}));
  }
  for (const auto& one : reads) {
    const Outcome<JobSteps> steps = co_await attempt(one.second);
    if (steps) keep(*one.first, *steps);
  }
}

void AttachedSteps::keep(const kafka_client::Receipt& job, const JobSteps& steps) {
  auto all = kafka_client::steps_json_for_worker(steps);
  std::string text = all ? json_text(json::value(std::move(*all))) : std::string();
  if (text.empty() || text.size() > bytes_left_) return;
  bytes_left_ -= text.size();
  texts_[{job.partition, job.offset}] = std::move(text);
}

void AttachedSteps::attach(const kafka_client::Job& job, std::string& text) {
  const auto steps = texts_.extract({job.receipt.partition, job.receipt.offset});
  if (steps.empty()) return;
  text.back() = ',';
  text.append(R"("steps":)").append(steps.mapped()).append(1, '}');
}

void add_step_route(Routes& routes) {
  routes.add({"POST", "/queues/{}/steps", Effect::kMessages, "", serve_steps});
}

}  // namespace kontiki::gateway
