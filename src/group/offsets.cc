// Coordinator: who may commit, fetch and delete offsets. The OffsetKeeper decides what becomes of each offset.
#include "group/coordinator.h"

namespace kontiki::group {
namespace {

bool has_classic_instance(const LiveGroup& group, const Caller& caller) {
  const auto holder = caller.instance_id ? group.instances.find(*caller.instance_id) : group.instances.end();
  return holder != group.instances.end() && group.consumers.at(holder->second).consumer.classic;
}

}  // namespace

// In a transaction, clients of before version 3 do not say who they are, and what is committed while the
// group rebalances counts.
Error Coordinator::check_commit(const LiveGroup* group, const CommitRequest& request) const {
  const Caller& caller = request.caller;
  const bool is_in_transaction = request.transaction.has_value();
  if (group == nullptr) return caller.generation < 0 ? Error::kNone : Error::kIllegalGeneration;
  if (group->state == State::kDead) return Error::kCoordinatorNotAvailable;
  if (group->is_share()) return Error::kGroupIdNotFound;  // what it has done stands in the partitions
  if (request.is_copied) return Error::kNone;
  if (caller.generation < 0 && group->state == State::kEmpty) return Error::kNone;
  if (caller.generation < 0 && caller.member_id.empty() && !caller.instance_id)
    // A consumer without membership must not touch what members use.
    return is_in_transaction ? Error::kNone : Error::kUnknownMemberId;
  if (!group->consumers.empty()) {
    const auto known = group->consumers.find(caller.member_id);
    const bool is_classic = known == group->consumers.end() ? has_classic_instance(*group, caller)
                                                            : known->second.consumer.classic.has_value();
    if (is_classic) return group->check_classic(caller);
    const Error error = check_epoch(caller.group, caller.member_id, caller.generation);
    // Which TxnOffsetCommit does not know.
    return is_in_transaction && error == Error::kStaleMemberEpoch ? Error::kIllegalGeneration : error;
  }
  if (const Error error = group->check(caller.member_id, caller.instance_id); error != Error::kNone)
    return error;
  if (caller.generation != group->generation) return Error::kIllegalGeneration;
  const bool is_rebalancing = group->state == State::kCompletingRebalance && !is_in_transaction;
  return is_rebalancing ? Error::kRebalanceInProgress : Error::kNone;
}

void Coordinator::tell(RequestToken token, const TransactionEvent& event) {
  if (const Error error = check_capacity(); error != Error::kNone)
    return commands_.answer_now(token, ErrorAnswer{error});
  keeper_.tell(token, event);
}

void Coordinator::commit_offsets(RequestToken token, const CommitRequest& request, std::int64_t now_ms) {
  const std::string& name = request.caller.group;
  const auto refuse = [&](Error error) {
    commands_.answer(name, token, ListAnswer{error, std::vector<Error>(request.partitions.size(), error)});
    settle(name);
  };
  if (const Error error = check_capacity(); error != Error::kNone) return refuse(error);
  if (const Error error = check_commit(find(name), request); error != Error::kNone) return refuse(error);
  if (request.transaction)
    if (const Error error = keeper_.check_transaction(*request.transaction); error != Error::kNone)
      return refuse(error);
  LiveGroup* group = find_or_create(name);
  if (group == nullptr) return refuse(Error::kInvalidCommitOffsetSize);
  LiveMember* caller = group->find(request.caller.member_id);
  if (caller != nullptr && !caller->is_new) caller->touch(now_ms);
  keeper_.commit(token, request, *group, now_ms + wall_ahead_.dating_ms, room());
  if (group->is_empty()) settle(name);
}

void Coordinator::await_commands(RequestToken token, std::span<const std::string> groups) {
  commands_.answer_behind(groups, token, ErrorAnswer{check_serving()});
}

Result<const Offsets*, Error> Coordinator::offsets(std::string_view group) const {
  if (const Error error = check_serving(); error != Error::kNone) return unexpected(error);
  const Group* found = groups_.find(group);
  return found == nullptr ? nullptr : &found->offsets;
}

void Coordinator::delete_offsets(RequestToken token, const DeleteOffsetsRequest& request, std::int64_t) {
  Error error = check_capacity();
  if (error == Error::kNone && request.group.empty()) error = Error::kInvalidGroupId;
  const LiveGroup* group = error == Error::kNone ? find(request.group) : nullptr;
  const bool is_gone = group == nullptr || group->state == State::kDead;
  if (error == Error::kNone && is_gone) error = Error::kGroupIdNotFound;
  const bool is_used = !is_gone && group->state != State::kEmpty;
  if (is_used && group->protocol_type != kConsumerProtocolType) error = Error::kNonEmptyGroup;
  if (error == Error::kNone)
    keeper_.remove(token, request, is_used ? group->topics() : std::optional(Topics()));
  else
    commands_.answer(request.group, token,
                     ListAnswer{error, std::vector<Error>(request.partitions.size(), error)});
  settle(request.group);
}

void Coordinator::delete_topic_offsets(const std::string& topic, const TopicId& id) {
  if (serving_) keeper_.remove_topic(topic, id);
}

}  // namespace kontiki::group
