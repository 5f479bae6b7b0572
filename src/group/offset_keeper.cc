#include "group/offset_keeper.h"

#include "base/check.h"
#include "base/limits.h"

#include <algorithm>
#include <limits>
#include <vector>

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

void OffsetKeeper::commit(RequestToken token, const CommitRequest& request, const LiveGroup& group,
                          std::int64_t wall_ms, std::size_t room) {
  const std::string& name = request.caller.group;
  CHECK(!request.transaction || check_transaction(*request.transaction) == Error::kNone,
        "offsets are staged only in an open transaction");
  const Group* replicated = groups_.find(name);
  const std::size_t before = uncommitted(name) + (replicated == nullptr ? 0 : replicated->offsets.size());
  const Consumer* outdated = holder_of_deleted_topic(group, request.caller, topics_);
  Offsets offsets;
  ListAnswer body;
  std::size_t added = 0;
  std::size_t added_bytes = replicated == nullptr ? name.size() + sizeof(Group) : 0;
  for (const CommitRequest::Partition& partition : request.partitions) {
    Error& error = body.parts.emplace_back(Error::kNone);
    Committed committed = committed_of(request, partition, wall_ms);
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
    else if (more > 0 && added_bytes + more > room)
      error = Error::kInvalidCommitOffsetSize;
    if (error != Error::kNone) continue;
    if (known == nullptr) ++added;
    added_bytes += more;
    offsets.insert_or_assign(partition.partition, std::move(committed));
  }
  if (offsets.empty()) return commands_.answer(name, token, std::move(body));
  const std::size_t count = offsets.size();
  const Command command = request.transaction
                              ? Command(StageOffsets{name, request.transaction->producer, std::move(offsets)})
                              : Command(CommitOffsets{name, std::move(offsets)});
  const CommandNumber number = commands_.propose(name, command);
  commands_.answer(name, token, std::move(body));
  commits_.push_back({number, name, count});
  uncommitted_[name] += count;
}

void OffsetKeeper::remove(RequestToken token, const DeleteOffsetsRequest& request,
                          const std::optional<Topics>& subscribed) {
  ListAnswer body;
  DeleteOffsets command{request.group, {}};
  for (const TopicPartition& partition : request.partitions) {
    const bool is_read = !subscribed || subscribed->contains(partition.topic);
    body.parts.push_back(is_read ? Error::kGroupSubscribedToTopic : Error::kNone);
    if (!is_read) command.partitions.insert(partition);
  }
  if (!command.partitions.empty()) commands_.propose(request.group, command);
  commands_.answer(request.group, token, std::move(body));
}

void OffsetKeeper::remove_topic(const std::string& topic, const TopicId& id) {
  if (!groups_.all().empty() || !groups_.transactions().is_empty() || !commands_.is_empty())
    commands_.propose(std::nullopt, DeleteTopicOffsets{topic, id});
}

bool OffsetKeeper::has_offsets(std::string_view group) const {
  const Group* replicated = groups_.find(group);
  return uncommitted(group) > 0 || (replicated != nullptr && !replicated->offsets.empty());
}

std::size_t OffsetKeeper::uncommitted(std::string_view group) const {
  const auto count = uncommitted_.find(group);
  return count == uncommitted_.end() ? 0 : count->second;
}

Error OffsetKeeper::check_transaction(const CommitRequest::Transaction& transaction) const {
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

void OffsetKeeper::tell(RequestToken token, const TransactionEvent& event) {
  const Participation& known = groups_.transactions();
  const auto verdict = known.judge(event);
  const bool is_full = verdict == Participation::Verdict::kNew && event.is_begin() && known.is_full();
  if (verdict == Participation::Verdict::kNotYet || is_full) {
    // A very late event opened it: all participants log its end before the next transaction begins.
    if (const auto left = known.left_open_before(event)) propose_event(*left, {});
    return commands_.answer_now(token, ErrorAnswer{Error::kCoordinatorNotAvailable});
  }
  // Also what is known: who asks wants to be sure.
  std::vector<Answer> answers;
  answers.push_back({token, ErrorAnswer{}});
  propose_event(event, std::move(answers));
}

void OffsetKeeper::propose_event(const TransactionEvent& event, std::vector<Answer> answers) {
  const CommandNumber number = commands_.propose(std::nullopt, TellTransaction{event}, std::move(answers));
  if (event.is_begin() || groups_.transactions().judge(event) != Participation::Verdict::kNew) return;
  ends_.push_back({number, {event.producer, event.epoch}});
  ending_.insert(ends_.back().ending);
}

void OffsetKeeper::applied(CommandNumber number) {
  if (!commits_.empty() && commits_.front().number == number) {
    const auto count = uncommitted_.find(commits_.front().group);
    CHECK(count != uncommitted_.end() && count->second >= commits_.front().offsets,
          "the offsets of each commit under way are counted");
    count->second -= commits_.front().offsets;
    if (count->second == 0) uncommitted_.erase(count);
    commits_.pop_front();
  }
  if (!ends_.empty() && ends_.front().number == number) {
    const auto ending = ending_.find(ends_.front().ending);
    CHECK(ending != ending_.end(), "each end under way fences its producer");
    ending_.erase(ending);
    ends_.pop_front();
  }
  CHECK((commits_.empty() || commits_.front().number > number) &&
            (ends_.empty() || ends_.front().number > number),
        "the keeper learns of each command that is applied");
  CHECK(commits_.empty() == uncommitted_.empty() && ends_.size() == ending_.size(),
        "nothing is counted without its command");
}

void OffsetKeeper::end_lead() {
  commits_.clear();
  ends_.clear();
  uncommitted_.clear();
  ending_.clear();
}

}  // namespace kontiki::group
