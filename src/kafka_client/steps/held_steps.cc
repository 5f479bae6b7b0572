#include "kafka_client/steps/held_steps.h"

#include "kafka/messages/job_steps.h"

#include <fmt/format.h>

#include <utility>

namespace kontiki::kafka_client {
namespace {

constexpr StepAction kReadingSteps{"read the steps of the job"};
constexpr std::int32_t kPeekAtStepsMs = 50;

kafka::SaveStepsRequest request_to_save(StepKind kind, std::string_view name, std::string_view value) {
  kafka::SaveStepsRequest request;
  request.steps.push_back({static_cast<std::int8_t>(kind), std::string(name), Slice::copy_of(value)});
  return request;
}

}  // namespace

Task<JobSteps> read_steps(Client& client, const Delivery& delivery) {
  kafka::SaveStepsRequest request;
  const auto answer = co_await insist_as_holder(client, delivery, request, kReadingSteps);
  co_return co_await steps_in_answer(answer.steps);
}

Task<JobSteps> peek_steps(Client& client, Delivery delivery) {
  kafka::SaveStepsRequest request;
  request.timeout_ms = kPeekAtStepsMs;
  const auto answer = co_await ask_as_holder(client, delivery, request, kReadingSteps);
  co_return co_await steps_in_answer(answer.steps);
}

Task<std::optional<JobStep>> save_step(Client& client, const Delivery& delivery, std::string_view name,
                                       std::string_view value, bool is_error) {
  co_await check_step_name(name);
  co_await check_step_value(name, value);
  kafka::SaveStepsRequest request = request_to_save(StepKind::kValue, name, value);
  request.steps.front().is_error = is_error;
  const StepAction action{"save the step", name};
  const auto answer = co_await insist_as_holder(client, delivery, request, action);
  JobSteps stored = co_await steps_in_answer(answer.steps);
  if (stored.empty()) co_return std::nullopt;
  co_return std::move(stored.front());
}

Task<> save_cursor(Client& client, const Delivery& delivery, std::string_view value) {
  co_await check_step_value("the cursor", value);
  kafka::SaveStepsRequest request = request_to_save(StepKind::kCursor, "", value);
  const StepAction action{"save the cursor"};
  co_await insist_as_holder(client, delivery, request, action);
}

Task<> wait_in_steps(Client& client, const Delivery& delivery, const std::vector<StepWait>& waits) {
  if (waits.empty())
    co_await refuse(Code::kBadRequest, "Name at least one sleep, signal or call to wait for.");
  if (waits.size() > kJobStepsMax)
    co_await refuse(Code::kStepsTooLarge, fmt::format("A job may have {} steps.", kJobStepsMax));
  kafka::SaveStepsRequest request;
  request.waits = true;
  for (const StepWait& wait : waits) {
    co_await check_step_name(wait.name);
    request.steps.push_back({static_cast<std::int8_t>(wait.kind), wait.name, Slice(), wait.ms.value_or(-1)});
  }
  const StepAction action =
      waits.size() == 1 ? StepAction{"wait for", waits.front().name} : StepAction{"let the job wait"};
  co_await insist_as_holder(client, delivery, request, action);
}

}  // namespace kontiki::kafka_client
