#include "kafka_client/steps/delivery.h"

#include "base/printable.h"
#include "base/utf8.h"
#include "kafka_client/taking/job_errors.h"
#include "kafka_client/topic_mark.h"
#include "metadata/levels.h"

#include <fmt/format.h>

#include <optional>
#include <utility>

namespace kontiki::kafka_client {
namespace {

struct HolderRefusal {
  Code code;
  std::string_view reason;
};

std::optional<HolderRefusal> holder_refusal_of(kafka::ErrorCode error) {
  switch (error) {
    case kafka::ErrorCode::kInvalidRecordState:
      return HolderRefusal{Code::kLockLost, "this delivery no longer holds the job"};
    case kafka::ErrorCode::kPolicyViolation:
      return HolderRefusal{Code::kLockLost, "the queue is a mirror's copy"};
    case kafka::ErrorCode::kDuplicateResource:
      return HolderRefusal{Code::kOtherStep, "the job has saved another step under this name"};
    case kafka::ErrorCode::kResourceNotFound:
      return HolderRefusal{Code::kStepsLost, "a saved step is lost, so the job is a dead letter"};
    case kafka::ErrorCode::kMessageTooLarge:
      return HolderRefusal{Code::kStepsTooLarge, "the steps of the job are too many or too large"};
    case kafka::ErrorCode::kInvalidTopicException:
      return HolderRefusal{Code::kNoSteps, "only the jobs of a queue have steps"};
    default:
      return std::nullopt;
  }
}

}  // namespace

std::string StepAction::text() const {
  return name.empty() ? std::string(verb) : fmt::format("{} '{}'", verb, printable(std::string(name)));
}

Outcome<> check_step_name(std::string_view name) {
  if (!name.empty() && name.size() <= kStepNameBytesMax && is_utf8(name)) return {};
  return refuse(Code::kBadRequest,
                fmt::format("The name of a step or a signal must be a text of 1 to {} bytes. '{}' has {}.",
                            kStepNameBytesMax, printable(short_text(name, 40)), name.size()));
}

Outcome<> check_step_value(std::string_view name, std::string_view value) {
  if (value.size() <= kStepValueBytesMax) return {};
  return refuse(
      Code::kStepsTooLarge,
      fmt::format(
          "The value of '{}' has {} bytes, and may have {}. Store the data elsewhere, and pass its address.",
          printable(std::string(name)), value.size(), kStepValueBytesMax));
}

Outcome<JobSteps> steps_in_answer(const Slice& encoded) {
  std::optional<JobSteps> steps = decode_steps(encoded.bytes());
  if (!steps) return refuse(Code::kKafka, "The job has steps that this version cannot read.");
  return std::move(*steps);
}

Task<> require_level_of_steps(Client& client) {
  const std::uint32_t level = co_await client.feature_level();
  if (level < metadata::kLevelOfSteps)
    co_await refuse(Code::kOldBroker,
                    fmt::format("Steps and signals need the feature level {}, and the cluster has {}. "
                                "`kontiki cluster health` names the brokers that hold it back.",
                                metadata::kLevelOfSteps, level));
}

Task<> require_steps(Client& client, const Delivery& delivery) {
  // Only a cluster with that level states the fields of a take.
  if (!delivery.receipt.stated_fields) co_await require_level_of_steps(client);
  const std::optional<QueueMarks> marks = delivery.receipt.marks();
  const Task<> checking = require_mark(client, delivery.queue, marks ? marks->topic : -1, "The receipt");
  Outcome<> checked = co_await attempt(checking);
  if (!checked && (checked.error().code == Code::kConflict || checked.error().code == Code::kNoTopic))
    co_await refuse(Code::kLockLost, checked.error().message);
  co_await std::move(checked);
  if (!marks || marks->group != marks_of(delivery.queue, Uuid()).group)
    co_await refuse(
        Code::kNoSteps,
        "Only the jobs of a queue have steps. This receipt is of a subscription, or of another group.");
}

Outcome<> check_holder(const Client& client, const Delivery& delivery, kafka::ErrorCode error,
                       const std::string& reason, const StepAction& action) {
  if (error == kafka::ErrorCode::kNone) return {};
  if (const auto refusal = holder_refusal_of(error)) {
    Outcome<> refused = check(error, action.text(), reason.empty() ? std::string(refusal->reason) : reason);
    refused.error().code = refusal->code;
    return refused;
  }
  if (!reason.empty()) return check(with_level_awaited(error), action.text(), reason);
  return client.check_needing(with_level_awaited(error), action.text(),
                              Need(AclOperation::kRead, delivery.queue, delivery.queue));
}

}  // namespace kontiki::kafka_client
