// Coordinator: OffsetCommit, OffsetFetch, OffsetDelete.
#include "group/coordinator.h"

#include <algorithm>
#include <limits>

namespace kontiki::group {
namespace {

Committed committed_of(const CommitRequest& request, const CommitRequest::Partition& partition,
                       std::int64_t wall_ms) {
  Committed committed{partition.offset, partition.leader_epoch, partition.metadata, wall_ms,
                      kNoTime,          partition.topic_id};
  if (committed.leader_epoch == kCopiedEpoch) committed.leader_epoch = -1;
  if (request.is_copied) committed.leader_epoch = kCopiedEpoch;
  if (request.retention_ms < 0) return committed;
  if (__builtin_add_overflow(wall_ms, request.retention_ms, &committed.expire_ms))
    committed.expire_ms = std::numeric_limits<std::int64_t>::max();
  return committed;
}

// What is committed by the command so far, or was before; null: nothing.
const Committed* committed_at(const TopicPartition& partition, const Offsets& command, const Group* before) {
  const auto now = command.find(partition);
  if (now != command.end()) return &now->second;
  if (before == nullptr) return nullptr;
  const auto then = before->offsets.find(partition);
  return then == before->offsets.end() ? nullptr : &then->second;
}

bool has_classic_instance(const LiveGroup& group, const Caller& caller) {
  const auto holder = caller.instance_id ? group.instances.find(*caller.instance_id) : group.instances.end();
  return holder != group.instances.end() && group.consumers.at(holder->second).consumer.classic;
}

// Null unless the member still has partitions of a deleted topic. It may then mean that topic by the name of a new one.
const Consumer* holder_of_deleted_topic(const LiveGroup& group, const Caller& caller,
                                        const TopicDirectory& topics) {
  const auto known = group.consumers.find(caller.member_id);
  if (known == group.consumers.end() || known->second.consumer.classic) return nullptr;
  const Consumer& consumer = known->second.consumer;
  const auto is_deleted = [&](const auto& held) { return !topics.has(held.first); };
  const bool holds_one = std::ranges::any_of(consumer.assigned, is_deleted) ||
                         std::ranges::any_of(consumer.revoking, is_deleted);
  return holds_one ? &consumer : nullptr;
}

bool has_part_of(const Consumer& consumer, const TopicId& topic) {
  return consumer.assigned.contains(topic) || consumer.revoking.contains(topic);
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

Error Coordinator::check_transaction(const CommitRequest::Transaction& transaction) const {
  const auto* newest = groups_.transactions().find(transaction.producer);
  // An end that is on its way fences already.
  const auto later = ending_.upper_bound({transaction.producer, transaction.epoch});
  const bool is_fenced = later != ending_.end() && later->first == transaction.producer;
  if (is_fenced || (newest != nullptr && transaction.epoch < newest->epoch))
    return Error::kInvalidProducerEpoch;
  const bool is_open = groups_.transactions().is_open(transaction.producer, transaction.epoch) &&
                       !ending_.contains({transaction.producer, transaction.epoch});
  return is_open ? Error::kNone : Error::kInvalidTxnState;
}

void Coordinator::tell(RequestToken token, const TransactionEvent& event) {
  Error error = check_capacity();
  const Participation& known = groups_.transactions();
  const auto verdict = known.judge(event);
  const bool is_full = verdict == Participation::Verdict::kNew && event.is_begin() && known.is_full();
  if (error == Error::kNone && (verdict == Participation::Verdict::kNotYet || is_full)) {
    error = Error::kCoordinatorNotAvailable;
    // A very late event opened it: all participants log its end before the next transaction begins.
    if (const auto left = known.left_open_before(event)) propose(std::nullopt, TellTransaction{*left});
  }
  if (error != Error::kNone) return answers_.push_back({token, ErrorAnswer{error}});
  // Also what is known: who asks wants to be sure.
  std::vector<Answer> answers;
  answers.push_back({token, ErrorAnswer{}});
  propose(std::nullopt, TellTransaction{event}, std::move(answers));
}

void Coordinator::commit_offsets(RequestToken token, const CommitRequest& request, std::int64_t now_ms) {
  const std::string& name = request.caller.group;
  const auto refuse = [&](Error error) {
    answer(name, token, ListAnswer{error, std::vector<Error>(request.partitions.size(), error)});
    settle(name);
  };
  if (const Error error = check_capacity(); error != Error::kNone) return refuse(error);
  if (const Error error = check_commit(find(name), request); error != Error::kNone) return refuse(error);
  if (request.transaction)
    if (const Error error = check_transaction(*request.transaction); error != Error::kNone)
      return refuse(error);
  LiveGroup* group = find_or_create(name);
  if (group == nullptr) return refuse(Error::kInvalidCommitOffsetSize);
  LiveMember* caller = group->find(request.caller.member_id);
  if (caller != nullptr && !caller->is_new) caller->touch(now_ms);

  const Group* replicated = groups_.find(name);
  const std::size_t before =
      group->uncommitted_offsets + (replicated == nullptr ? 0 : replicated->offsets.size());
  const Consumer* outdated = holder_of_deleted_topic(*group, request.caller, topics_);
  Offsets offsets;
  ListAnswer body;
  std::size_t added = 0;
  std::size_t added_bytes = replicated == nullptr ? name.size() + sizeof(Group) : 0;
  for (const CommitRequest::Partition& partition : request.partitions) {
    Error& error = body.parts.emplace_back(Error::kNone);
    Committed committed = committed_of(request, partition, now_ms + wall_ahead_.dating_ms);
    const Committed* known = committed_at(partition.partition, offsets, replicated);
    if (known != nullptr && !committed.replaces(*known))
      continue;  // saves an entry in each round of a mirror
    const std::size_t bytes_before = known == nullptr ? 0 : bytes_of(partition.partition, *known);
    const std::size_t bytes = bytes_of(partition.partition, committed);
    const std::size_t more = bytes - std::min(bytes, bytes_before);
    if (outdated != nullptr && !has_part_of(*outdated, partition.topic_id))
      error = Error::kUnknownTopicOrPartition;
    else if (partition.metadata.size() > config_.offset_metadata_bytes_max)
      error = Error::kOffsetMetadataTooLarge;
    else if (known == nullptr && before + added >= limits::kGroupOffsetsMax)
      error = Error::kInvalidCommitOffsetSize;
    else if (more > 0 && added_bytes + more > room())
      error = Error::kInvalidCommitOffsetSize;
    if (error != Error::kNone) continue;
    if (known == nullptr) ++added;
    added_bytes += more;
    offsets.insert_or_assign(partition.partition, std::move(committed));
  }
  if (offsets.empty()) {
    answer(name, token, std::move(body));
  } else {
    group->uncommitted_offsets += offsets.size();
    std::vector<Answer> answers;
    answers.push_back({token, std::move(body)});
    if (request.transaction)
      propose(name, StageOffsets{name, request.transaction->producer, std::move(offsets)},
              std::move(answers));
    else
      propose(name, CommitOffsets{name, std::move(offsets)}, std::move(answers));
  }
  if (group->is_empty()) settle(name);
}

void Coordinator::await_commands(RequestToken token, std::span<const std::string> groups) {
  std::uint64_t end = first_in_flight_;  // behind the newest command about one of them
  for (const std::string& group : groups)
    if (const auto newest = newest_.find(group); newest != newest_.end())
      end = std::max(end, newest->second + 1);
  auto& queue = end == first_in_flight_ ? answers_ : in_flight_[end - first_in_flight_ - 1].answers;
  queue.push_back({token, ErrorAnswer{check_serving()}});
}

Result<const Offsets*, Error> Coordinator::offsets(std::string_view group) const {
  if (const Error error = check_serving(); error != Error::kNone) return unexpected(error);
  const Group* found = groups_.find(group);
  return found == nullptr ? nullptr : &found->offsets;
}

void Coordinator::delete_offsets(RequestToken token, const DeleteOffsetsRequest& request, std::int64_t) {
  ListAnswer body;
  body.error = check_capacity();
  if (body.error == Error::kNone && request.group.empty()) body.error = Error::kInvalidGroupId;
  LiveGroup* group = body.error == Error::kNone ? find(request.group) : nullptr;
  const bool is_gone = group == nullptr || group->state == State::kDead;
  if (body.error == Error::kNone && is_gone) body.error = Error::kGroupIdNotFound;
  const bool is_used = !is_gone && group->state != State::kEmpty;
  if (is_used && group->protocol_type != kConsumerProtocolType) body.error = Error::kNonEmptyGroup;
  body.parts.assign(request.partitions.size(), body.error);
  DeleteOffsets command{request.group, {}};
  if (body.error == Error::kNone) {
    const std::optional<Topics> subscribed = is_used ? group->topics() : std::optional(Topics());
    for (std::size_t i = 0; i < request.partitions.size(); ++i) {
      const TopicPartition& partition = request.partitions[i];
      if (!subscribed || subscribed->contains(partition.topic))
        body.parts[i] = Error::kGroupSubscribedToTopic;
      else
        command.partitions.insert(partition);
    }
  }
  if (command.partitions.empty()) {
    answer(request.group, token, std::move(body));
  } else {
    std::vector<Answer> answers;
    answers.push_back({token, std::move(body)});
    propose(request.group, command, std::move(answers));
  }
  settle(request.group);
}

void Coordinator::delete_topic_offsets(const std::string& topic, const TopicId& id) {
  if (serving_ && (!groups_.all().empty() || !groups_.transactions().is_empty() || !in_flight_.empty()))
    propose(std::nullopt, DeleteTopicOffsets{topic, id});
}

}  // namespace kontiki::group
