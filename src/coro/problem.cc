#include "coro/problem.h"

#include <fmt/format.h>

namespace kontiki::coro {
namespace {

struct Meaning {
  Code code;
  std::string_view reason;
};

Meaning meaning_of(kafka::ErrorCode error) {
  using enum kafka::ErrorCode;
  switch (error) {
    case kUnknownTopicOrPartition:
    case kUnknownTopicId:
      return {Code::kNoTopic, "the topic does not exist"};
    case kGroupIdNotFound:
      return {Code::kNoGroup, "no group of this kind has this name"};
    case kResourceNotFound:
      return {Code::kNotFound, "it does not exist"};
    case kTopicAuthorizationFailed:
    case kGroupAuthorizationFailed:
    case kClusterAuthorizationFailed:
      return {Code::kForbidden, "no ACL allows it for this user; see `kontiki acl list`"};
    case kTopicAlreadyExists:
      return {Code::kTopicExists, "the topic exists"};
    case kMessageTooLarge:
    case kRecordListTooLarge:
      return {Code::kTooLarge, "the message exceeds max.message.bytes of the topic"};
    case kNonEmptyGroup:
    case kUnknownMemberId:
    case kInconsistentGroupProtocol:
      return {Code::kConflict, "the group has other members; stop them first"};
    case kGroupSubscribedToTopic:
      return {Code::kConflict, "it is the group of a queue; purge or delete the queue"};
    case kInvalidRecordState:
      return {Code::kConflict, "its lock has ended, or it is acknowledged already"};
    case kUnsupportedVersion:
      return {
          Code::kUnavailable,
          "the feature is off; `kontiki cluster health` names the brokers that hold its feature level back"};
    case kKafkaStorageError:
      return {Code::kUnavailable,
              "a disk or its data is damaged, or the bucket of a tiered topic does not answer; "
              "`kontiki cluster health` says how to go on"};
    case kSecurityDisabled:
      return {Code::kTurnedOff, "the broker runs without --acls true"};
    case kInvalidTopicException:
    case kInvalidGroupId:
    case kInvalidPartitions:
    case kInvalidReplicationFactor:
    case kInvalidConfig:
    case kInvalidRequest:
    case kInvalidRecord:
    case kInvalidTimestamp:
    case kInvalidRegularExpression:
    case kCorruptMessage:
    case kOffsetMetadataTooLarge:
    case kUnacceptableCredential:
    case kPolicyViolation:
      return {Code::kBadRequest, "a name or value is not valid"};
    default:
      return kafka::is_retriable(error)
                 ? Meaning{Code::kUnavailable, "the cluster is not ready for it; try again"}
                 : Meaning{Code::kKafka, "the broker refuses it"};
  }
}

}  // namespace

bool Problem::passes() const {
  return kafka::is_retriable(error) && code != Code::kBadRequest;
}

unexpected<Problem> refuse(Code code, std::string message) {
  return unexpected(Problem(code, std::move(message)));
}

Outcome<> check(kafka::ErrorCode error, std::string_view action, const std::optional<std::string>& reason) {
  if (error == kafka::ErrorCode::kNone) return {};
  const Meaning meaning = meaning_of(error);
  std::string_view why = reason && !reason->empty() ? std::string_view(*reason) : meaning.reason;
  if (why.ends_with('.')) why.remove_suffix(1);
  Problem problem(meaning.code, fmt::format("Cannot {}: {} ({}).", action, why, kafka::to_string(error)),
                  error);
  problem.action = action;
  problem.reason = reason.value_or("");
  return unexpected(std::move(problem));
}

Outcome<> check(kafka::ErrorCode error, std::string_view action) {
  return check(error, action, std::nullopt);
}

}  // namespace kontiki::coro
