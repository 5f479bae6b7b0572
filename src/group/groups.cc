#include "group/groups.h"

#include "base/check.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>

namespace kontiki::group {
namespace {

// Hostile times may lie at both ends of the scale.
bool has_passed(std::int64_t now_ms, std::int64_t since_ms, std::int64_t duration_ms) {
  std::int64_t elapsed_ms = 0;
  if (__builtin_sub_overflow(now_ms, since_ms, &elapsed_ms)) return now_ms > since_ms;
  return elapsed_ms >= duration_ms;
}

// Of a group's name and the table of its staged offsets.
std::size_t bytes_of_staged(const std::string& name) {
  return name.size() + sizeof(std::pair<std::string, Offsets>);
}

// Which offsets of a group may expire at all, and since when they count as unused. Kafka's rules: of an Empty
// group all, since it is Empty; of a group that never had members each since its commit; of a Stable group of
// consumers those of topics that nobody subscribes to any more, since their commit. One rule is ours: a
// commit into an Empty group counts from the commit, for otherwise one made by hand would be gone with the
// next round.
class Expiry {
 public:
  Expiry(const Group& group, std::int64_t now_ms, std::int64_t retention_ms)
      : group_(group), now_ms_(now_ms), retention_ms_(retention_ms) {
    const bool is_consumer = group.protocol_type == kConsumerProtocolType;
    if (group.state == State::kStable && is_consumer) subscribed_ = subscribed_topics(group);
  }

  bool is_due(const TopicPartition& partition, const Committed& committed) const {
    if (group_.state != State::kEmpty && (!subscribed_ || subscribed_->contains(partition.topic)))
      return false;
    if (committed.expire_ms != kNoTime) return now_ms_ >= committed.expire_ms;
    std::int64_t since_ms = committed.commit_ms;
    if (group_.state == State::kEmpty) since_ms = std::max(since_ms, group_.empty_ms);
    return has_passed(now_ms_, since_ms, retention_ms_);
  }

 private:
  const Group& group_;
  std::int64_t now_ms_;
  std::int64_t retention_ms_;
  std::optional<Topics> subscribed_;
};

}  // namespace

// ---- queries --------------------------------------------------------------------------------------------

const Group* Groups::find(std::string_view name) const {
  const auto it = groups_.find(name);
  return it == groups_.end() ? nullptr : &it->second;
}
Group* Groups::find_for_change(std::string_view name) {
  const auto it = groups_.find(name);
  return it == groups_.end() ? nullptr : &it->second;
}

Group& Groups::find_or_create(const std::string& name) {
  const auto [it, is_new] = groups_.try_emplace(name);
  if (is_new) bytes_ += name.size() + it->second.bytes();
  return it->second;
}

void Groups::has_one_more(const std::string& topic) {
  ++offsets_of_[topic];
}
void Groups::has_one_less(const std::string& topic) {
  const auto count = offsets_of_.find(topic);
  if (--count->second == 0) offsets_of_.erase(count);
}

void Groups::erase(Map::iterator group) {
  bytes_ -= group->first.size() + group->second.bytes();
  for (const auto& [partition, committed] : group->second.offsets) {
    has_one_less(partition.topic);
    if (watcher_ != nullptr) watcher_->offset_deleted(group->first, partition);
  }
  if (watcher_ != nullptr) watcher_->group_deleted(group->first);
  groups_.erase(group);
}
Offsets::iterator Groups::erase(const std::string& name, Group& group, Offsets::iterator offset) {
  bytes_ -= bytes_of(offset->first, offset->second);
  has_one_less(offset->first.topic);
  if (watcher_ != nullptr) watcher_->offset_deleted(name, offset->first);
  return group.offsets.erase(offset);
}

void Groups::members_changed(const std::string& name, const Group& group) {
  if (watcher_ != nullptr) watcher_->members_changed(name, group);
}

bool Groups::has_expired(const Group& group, std::int64_t now_ms, std::int64_t retention_ms) const {
  // What a share group has done stands in the partitions, until somebody deletes the group.
  if (group.protocol_type == kShareProtocolType) return false;
  if (group.state == State::kEmpty && group.offsets.empty()) return true;
  const Expiry expiry(group, now_ms, retention_ms);
  return std::any_of(group.offsets.begin(), group.offsets.end(),
                     [&](const auto& o) { return expiry.is_due(o.first, o.second); });
}

std::vector<const Offsets::value_type*> Groups::expired(const Group& group, std::int64_t now_ms,
                                                        std::int64_t retention_ms) const {
  std::vector<const Offsets::value_type*> due;
  const Expiry expiry(group, now_ms, retention_ms);
  for (const auto& offset : group.offsets)
    if (expiry.is_due(offset.first, offset.second)) due.push_back(&offset);
  return due;
}

std::set<TopicPartition> Groups::staged(std::string_view group) const {
  std::set<TopicPartition> partitions;
  for (const auto& [producer, groups] : staged_)
    if (const auto offsets = groups.find(group); offsets != groups.end())
      for (const auto& [partition, one] : offsets->second) partitions.insert(partition);
  return partitions;
}

std::set<std::pair<std::string, TopicId>> Groups::topics() const {
  std::set<std::pair<std::string, TopicId>> topics;
  for (const auto& [producer, staged] : staged_)
    for (const auto& [name, offsets] : staged)
      for (const auto& [partition, one] : offsets) topics.emplace(partition.topic, one.topic_id);
  for (const auto& [name, group] : groups_)
    for (const auto& [partition, committed] : group.offsets)
      topics.emplace(partition.topic, committed.topic_id);
  return topics;
}

// ---- the log --------------------------------------------------------------------------------------------

void Groups::apply(const Entry& entry, Watcher* watcher) {
  CHECK(entry.header.index == applied_ + 1, "entries are applied in order, without gaps");
  applied_ = entry.header.index;
  if (entry.header.kind == EntryKind::kTermStart) started_term_ = entry.header.term;
  if (entry.header.kind != EntryKind::kCommand) return;
  auto command = decode(entry.payload.bytes());
  if (!command)
    fatal(Reason::kDataMismatch,
          fmt::format(
              "the log of a group coordinator holds a command that this version cannot read at index {} "
              "(term {}); it was written by a newer Kontiki: run that version or a later one on this node",
              entry.header.index.value, entry.header.term.value));
  watcher_ = watcher;
  std::visit([&]<typename T>(T&& body) { execute(std::forward<T>(body)); }, std::move(*command));
  watcher_ = nullptr;
}

void Groups::execute(BeginGeneration&& command) {
  Group& group = find_or_create(command.group);
  bytes_ -= group.bytes_of_members();
  group.state = command.members.empty() ? State::kEmpty : State::kCompletingRebalance;
  group.generation = command.generation;
  group.protocol_type = std::move(command.protocol_type);
  group.protocol_name = std::move(command.protocol_name);
  group.leader = std::move(command.leader);
  group.empty_ms = command.members.empty() ? command.time_ms : kNoTime;
  group.members = std::move(command.members);
  group.consumers.clear();
  bytes_ += group.bytes_of_members();
  members_changed(command.group, group);
}

void Groups::execute(BecomeClassic&& command) {
  Group& group = find_or_create(command.generation.group);
  execute(std::move(command.generation));
  group.state = State::kPreparingRebalance;
  group.topics_version = 0;
}

void Groups::execute(Assign&& command) {
  Group* group = find_for_change(command.group);
  if (group == nullptr || group->generation != command.generation || group->members.empty()) return;
  for (auto& [id, member] : group->members) {
    const auto it = command.assignments.find(id);
    bytes_ -= member.assignment.size();
    member.assignment = it == command.assignments.end() ? Slice() : std::move(it->second);
    bytes_ += member.assignment.size();
  }
  group->state = State::kStable;
  members_changed(command.group, *group);
}

void Groups::execute(ReplaceMember&& command) {
  Group* group = find_for_change(command.group);
  if (group == nullptr) return;
  const auto old = group->members.find(command.old_id);
  if (old == group->members.end()) return;
  bytes_ -= group->bytes_of_members();
  command.member.assignment = std::move(old->second.assignment);
  if (group->leader == command.old_id) group->leader = command.member.id;
  group->members.erase(old);
  std::string id = command.member.id;
  group->members.insert_or_assign(std::move(id), std::move(command.member));
  bytes_ += group->bytes_of_members();
  members_changed(command.group, *group);
}

void Groups::change(ChangeConsumers&& command, std::string_view protocol_type) {
  Group& group = find_or_create(command.group);
  bytes_ -= group.bytes_of_members();
  for (const std::string& id : command.gone) group.consumers.erase(id);
  for (auto& [id, consumer] : command.changed) group.consumers.insert_or_assign(id, std::move(consumer));
  group.members.clear();
  const bool is_empty = group.consumers.empty();
  group.state = is_empty ? State::kEmpty : State::kStable;
  group.generation = command.generation;
  group.protocol_type = protocol_type;
  group.protocol_name = std::move(command.assignor);
  group.leader.clear();
  group.topics_version = is_empty ? 0 : command.topics_version;
  group.empty_ms = is_empty ? command.time_ms : kNoTime;
  bytes_ += group.bytes_of_members();
  members_changed(command.group, group);
}

void Groups::execute(CommitOffsets&& command) {
  Group& group = find_or_create(command.group);
  for (auto& [partition, committed] : command.offsets) {
    committed.sent = applied_;
    commit(command.group, group, partition, std::move(committed));
  }
}

void Groups::commit(const std::string& name, Group& group, const TopicPartition& partition,
                    Committed&& committed) {
  const auto [it, is_new] = group.offsets.try_emplace(partition);
  if (!is_new && !committed.replaces(it->second)) return;
  if (is_new)
    has_one_more(partition.topic);
  else
    bytes_ -= bytes_of(partition, it->second);
  bytes_ += bytes_of(partition, committed);
  it->second = std::move(committed);
  if (watcher_ != nullptr) watcher_->committed(name, partition, it->second);
}

void Groups::execute(DeleteOffsets&& command) {
  Group* group = find_for_change(command.group);
  if (group == nullptr) return;
  for (const TopicPartition& partition : command.partitions) {
    const auto it = group->offsets.find(partition);
    if (it != group->offsets.end()) erase(command.group, *group, it);
  }
}

void Groups::execute(DeleteGroup&& command) {
  const auto it = groups_.find(command.group);
  if (it != groups_.end() && it->second.state == State::kEmpty) erase(it);
}

void Groups::execute(DeleteTopicOffsets&& command) {
  for (auto& [producer, staged] : staged_)
    for (auto& [name, offsets] : staged)
      std::erase_if(offsets, [&](const auto& one) {
        const TopicId& id = one.second.topic_id;
        if (one.first.topic != command.topic || (!id.is_zero() && id != command.id)) return false;
        bytes_ -= bytes_of(one.first, one.second);
        return true;
      });
  if (!offsets_of_.contains(command.topic)) return;
  const TopicPartition first{command.topic, std::numeric_limits<std::int32_t>::min()};
  for (auto& [name, group] : groups_) {
    for (auto it = group.offsets.lower_bound(first);
         it != group.offsets.end() && it->first.topic == command.topic;) {
      const TopicId& id = it->second.topic_id;
      it = id.is_zero() || id == command.id ? erase(name, group, it) : std::next(it);
    }
  }
}

void Groups::execute(Expire&& command) {
  const auto found = groups_.find(command.group);
  if (found == groups_.end()) return;
  Group& group = found->second;
  const Expiry expiry(group, command.now_ms, command.retention_ms);
  for (auto it = group.offsets.begin(); it != group.offsets.end();)
    it = expiry.is_due(it->first, it->second) ? erase(command.group, group, it) : std::next(it);
  if (group.state == State::kEmpty && group.offsets.empty()) erase(found);
}

void Groups::execute(StageOffsets&& command) {
  const auto* newest = transactions_.find(command.producer);
  if (newest == nullptr || !newest->is_open) return;
  const auto [staged, is_new_group] = staged_[command.producer].try_emplace(command.group);
  if (is_new_group) bytes_ += bytes_of_staged(command.group);
  for (auto& [partition, committed] : command.offsets) {
    const auto [it, is_new] = staged->second.try_emplace(partition);
    if (!is_new) bytes_ -= bytes_of(partition, it->second);
    bytes_ += bytes_of(partition, committed);
    it->second = std::move(committed);
    it->second.sent = applied_;
  }
}

void Groups::execute(TellTransaction&& command) {
  if (!transactions_.take(command.event) || command.event.is_begin()) return;
  auto staged = staged_.extract(command.event.producer);
  if (staged.empty()) return;
  const bool commits = command.event.kind == TransactionEvent::Kind::kCommit;
  for (auto& [name, offsets] : staged.mapped()) {
    bytes_ -= bytes_of_staged(name);
    for (auto& [partition, committed] : offsets) {
      bytes_ -= bytes_of(partition, committed);
      if (!commits) continue;
      Group& group = find_or_create(name);
      const auto known = group.offsets.find(partition);
      const bool is_overtaken = known != group.offsets.end() && known->second.sent > committed.sent;
      if (!is_overtaken) commit(name, group, partition, std::move(committed));
    }
  }
}

}  // namespace kontiki::group
