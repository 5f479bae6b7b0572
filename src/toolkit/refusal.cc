#include "toolkit/refusal.h"

#include "kafka_client/link.h"
#include "metadata/security/acl_advice.h"
#include "toolkit/client_config.h"

#include <fmt/format.h>

#include <cctype>

namespace kontiki::toolkit {
namespace {

std::string reason_of(kafka::ErrorCode error) {
  switch (error) {
    case kafka::ErrorCode::kGroupIdNotFound:
      return "there is no such group; see `kontiki group list`";
    case kafka::ErrorCode::kTransactionalIdNotFound:
      return "there is no such transactional id; see `kontiki transaction list`";
    case kafka::ErrorCode::kUnknownTopicOrPartition:
      return "there is no such topic or partition; see `kontiki topic list`";
    case kafka::ErrorCode::kNonEmptyGroup:
      return "it has members; stop its consumers first";
    case kafka::ErrorCode::kUnknownMemberId:
    case kafka::ErrorCode::kRebalanceInProgress:
    case kafka::ErrorCode::kIllegalGeneration:
      return "it is in use; stop its consumers first";
    case kafka::ErrorCode::kGroupSubscribedToTopic:
      return "it is the group of a queue; use `kontiki queue purge` or `kontiki queue delete`";
    case kafka::ErrorCode::kInvalidGroupId:
      return "the name of the group is not valid";
    case kafka::ErrorCode::kKafkaStorageError:
      return "a disk, or the bucket of a tiered topic, does not give the messages; see `kontiki cluster health`";
    case kafka::ErrorCode::kTopicAuthorizationFailed:
    case kafka::ErrorCode::kGroupAuthorizationFailed:
    case kafka::ErrorCode::kClusterAuthorizationFailed:
    case kafka::ErrorCode::kTransactionalIdAuthorizationFailed:
      return fmt::format("{}; see `kontiki acl list`", metadata::kLacksPermission);
    default:
      return "the cluster answered with an error";
  }
}

bool means_missing(kafka::ErrorCode error) {
  return error == kafka::ErrorCode::kGroupIdNotFound || error == kafka::ErrorCode::kUnknownTopicOrPartition ||
         error == kafka::ErrorCode::kTransactionalIdNotFound ||
         error == kafka::ErrorCode::kResourceNotFound || error == kafka::ErrorCode::kBrokerIdNotRegistered;
}

bool means_denied(kafka::ErrorCode error) {
  using enum kafka::ErrorCode;
  return error == kTopicAuthorizationFailed || error == kGroupAuthorizationFailed ||
         error == kClusterAuthorizationFailed || error == kTransactionalIdAuthorizationFailed;
}

// Kafka's error codes do not say whether a refusal by the ACLs explains itself. Released brokers and Kafka tell that only
// by their words, and this is the only function that reads them.
bool wording_names_permission(std::string_view reason) {
  return reason.contains("the right to") || reason.contains(metadata::kLacksPermission);
}

ExitCode exit_code_for(coro::Code code) {
  using enum coro::Code;
  if (code == kNoTopic || code == kNoPartition || code == kNoGroup || code == kNotFound)
    return ExitCode::kNotFound;
  if (code == kBadRequest) return ExitCode::kUsage;
  return code == kUnavailable ? ExitCode::kUnreachable : ExitCode::kRefused;
}

}  // namespace

std::optional<std::string> denial_of(kafka::ErrorCode error, const kafka_client::Need& need) {
  return need.reason_for(error, client_config().login.user);
}

Failure refused(std::string_view what, kafka::ErrorCode error, const std::optional<std::string>& reason) {
  return {means_missing(error) ? ExitCode::kNotFound : ExitCode::kRefused,
          fmt::format("cannot {}: {} ({})", what, reason && !reason->empty() ? *reason : reason_of(error),
                      kafka::to_string(error)),
          means_denied(error)};
}

Failure failure_of(const coro::Problem& problem, std::string_view what) {
  if (what.empty()) what = problem.action;
  if (kafka_client::is_unanswered(problem))
    return {ExitCode::kUnreachable,
            what.empty() ? "no broker answered" : fmt::format("cannot {}: no broker answered", what)};
  if (!problem.action.empty()) {
    // The words of the commands say what to do next.
    const bool has_advice =
        (problem.code == coro::Code::kForbidden && !wording_names_permission(problem.reason)) ||
        problem.code == coro::Code::kNoGroup;
    return refused(what, problem.error, has_advice ? "" : problem.reason);
  }
  std::string message = problem.message;
  if (message.ends_with('.')) message.pop_back();
  if (message.size() > 1 && std::isupper(static_cast<unsigned char>(message[1])) == 0)
    message.front() = static_cast<char>(std::tolower(static_cast<unsigned char>(message.front())));
  return {exit_code_for(problem.code), std::move(message), means_denied(problem.error)};
}

}  // namespace kontiki::toolkit
