#include "group/types.h"

#include <algorithm>

namespace kontiki::group {
namespace {

std::size_t bytes_of(const Partitions& partitions) {
  std::size_t bytes = 0;
  for (const auto& [topic, numbers] : partitions)
    bytes += sizeof(Partitions::value_type) + numbers.size() * sizeof(std::int32_t);
  return bytes;
}

std::size_t bytes_of(const std::vector<Protocol>& protocols) {
  std::size_t bytes = 0;
  for (const Protocol& protocol : protocols)
    bytes += sizeof(Protocol) + protocol.name.size() + protocol.metadata.size();
  return bytes;
}

}  // namespace

const char* to_string(State state) {
  switch (state) {
    case State::kEmpty:
      return "Empty";
    case State::kPreparingRebalance:
      return "PreparingRebalance";
    case State::kCompletingRebalance:
      return "CompletingRebalance";
    case State::kStable:
      return "Stable";
    case State::kDead:
      return "Dead";
    case State::kReconciling:
      return "Reconciling";
  }
  return "?";
}

const char* to_string(Error error) {
  switch (error) {
    case Error::kNone:
      return "NONE";
    case Error::kUnknownServerError:
      return "UNKNOWN_SERVER_ERROR";
    case Error::kOffsetMetadataTooLarge:
      return "OFFSET_METADATA_TOO_LARGE";
    case Error::kCoordinatorLoadInProgress:
      return "COORDINATOR_LOAD_IN_PROGRESS";
    case Error::kCoordinatorNotAvailable:
      return "COORDINATOR_NOT_AVAILABLE";
    case Error::kNotCoordinator:
      return "NOT_COORDINATOR";
    case Error::kIllegalGeneration:
      return "ILLEGAL_GENERATION";
    case Error::kInconsistentGroupProtocol:
      return "INCONSISTENT_GROUP_PROTOCOL";
    case Error::kInvalidGroupId:
      return "INVALID_GROUP_ID";
    case Error::kUnknownMemberId:
      return "UNKNOWN_MEMBER_ID";
    case Error::kInvalidSessionTimeout:
      return "INVALID_SESSION_TIMEOUT";
    case Error::kRebalanceInProgress:
      return "REBALANCE_IN_PROGRESS";
    case Error::kInvalidCommitOffsetSize:
      return "INVALID_COMMIT_OFFSET_SIZE";
    case Error::kNonEmptyGroup:
      return "NON_EMPTY_GROUP";
    case Error::kGroupIdNotFound:
      return "GROUP_ID_NOT_FOUND";
    case Error::kMemberIdRequired:
      return "MEMBER_ID_REQUIRED";
    case Error::kGroupMaxSizeReached:
      return "GROUP_MAX_SIZE_REACHED";
    case Error::kFencedInstanceId:
      return "FENCED_INSTANCE_ID";
    case Error::kGroupSubscribedToTopic:
      return "GROUP_SUBSCRIBED_TO_TOPIC";
    case Error::kInvalidProducerEpoch:
      return "INVALID_PRODUCER_EPOCH";
    case Error::kInvalidTxnState:
      return "INVALID_TXN_STATE";
    case Error::kInvalidRequest:
      return "INVALID_REQUEST";
    case Error::kFencedMemberEpoch:
      return "FENCED_MEMBER_EPOCH";
    case Error::kUnreleasedInstanceId:
      return "UNRELEASED_INSTANCE_ID";
    case Error::kUnsupportedAssignor:
      return "UNSUPPORTED_ASSIGNOR";
    case Error::kStaleMemberEpoch:
      return "STALE_MEMBER_EPOCH";
    case Error::kInvalidRegularExpression:
      return "INVALID_REGULAR_EXPRESSION";
    case Error::kUnknownTopicOrPartition:
      return "UNKNOWN_TOPIC_OR_PARTITION";
  }
  return "?";
}

const Protocol* find_protocol(const std::vector<Protocol>& protocols, std::string_view name) {
  const auto it = std::ranges::find(protocols, name, &Protocol::name);
  return it == protocols.end() ? nullptr : &*it;
}

std::vector<Protocol> copy_of(const std::vector<Protocol>& protocols) {
  std::vector<Protocol> copies = protocols;
  for (Protocol& protocol : copies) protocol.metadata = Slice::copy_of(protocol.metadata.bytes());
  return copies;
}

const Protocol* Member::protocol(std::string_view name) const {
  return find_protocol(protocols, name);
}

std::size_t Member::bytes() const {
  return sizeof(Member) + id.size() + client_id.size() + client_host.size() +
         (instance_id ? instance_id->size() : 0) + bytes_of(protocols);
}

bool has_classic(const Consumers& consumers) {
  return std::ranges::any_of(consumers, [](const auto& one) { return one.second.classic.has_value(); });
}

std::size_t Consumer::bytes() const {
  std::size_t bytes = sizeof(Consumer) + id.size() + (instance_id ? instance_id->size() : 0) +
                      rack_id.size() + client_id.size() + client_host.size() + regex.size() + assignor.size();
  for (const std::string& topic : topics) bytes += sizeof(topic) + topic.size();
  if (classic) bytes += bytes_of(classic->protocols);
  return bytes + bytes_of(target) + bytes_of(assigned) + bytes_of(revoking);
}

std::size_t bytes_of(const TopicPartition& partition, const Committed& committed) {
  return sizeof(Offsets::value_type) + partition.topic.size() + committed.metadata.size();
}

std::int64_t Group::last_use_ms() const {
  std::int64_t used_ms = empty_ms;
  for (const auto& [partition, committed] : offsets) used_ms = std::max(used_ms, committed.commit_ms);
  return used_ms;
}

std::size_t Group::bytes() const {
  std::size_t bytes = bytes_of_members();
  for (const auto& [partition, committed] : offsets) bytes += bytes_of(partition, committed);
  return bytes;
}

std::size_t Group::bytes_of_members() const {
  std::size_t bytes = sizeof(Group) + protocol_type.size() + protocol_name.size() + leader.size();
  for (const auto& [id, member] : members) bytes += member.bytes() + member.assignment.size();
  for (const auto& [id, consumer] : consumers) bytes += consumer.bytes();
  return bytes;
}

}  // namespace kontiki::group
