// Cluster: the topics that share groups read, the making of queues, and the settings that deleted groups leave behind.
#include "base/limits.h"
#include "metadata/cluster.h"
#include "metadata/fields.h"
#include "metadata/names.h"
#include "metadata/subscriptions.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace kontiki::metadata {
namespace {

bool is_name_of_a_group(std::string_view group) {
  return !group.empty() && group.size() <= limits::kMetadataTextBytesMax;
}

// Only its mirror changes the settings of a copy.
bool keeps_unfinished_for_now(const Topic& topic) {
  const auto stored = topic.configs.find(std::string(kKeepsUnfinishedForNow));
  return stored != topic.configs.end() && stored->second == "true" && !topic.is_copy();
}

}  // namespace

const GroupSubscriptions& Cluster::subscriptions_of(const TopicId& id) const {
  static const GroupSubscriptions kNoHolds;
  const auto at = holds_.find(id);
  return at == holds_.end() ? kNoHolds : at->second;
}

bool Cluster::holds_any_topic(std::string_view group) const {
  const auto at = holds_by_group_.lower_bound({std::string(group), TopicId()});
  return at != holds_by_group_.end() && at->first == group;
}

// An adopted topic may have an ordinary hold, which shows the growth by its partitions.
void Cluster::note_growth(const Topic& topic) {
  if (level_ < kLevelOfGrownQueues || !subscriptions_of(topic.id).contains(topic.name)) return;
  GroupSubscription& own = holds_.at(topic.id).at(topic.name);
  if (own == kHoldOfNewQueue) own = kHoldOfGrownQueue;
}

bool Cluster::has_grown(const Topic& queue) const {
  const GroupSubscriptions& holds = subscriptions_of(queue.id);
  const auto own = holds.find(queue.name);
  return level_ >= kLevelOfGrownQueues && own != holds.end() && own->second != kHoldOfNewQueue &&
         own->second.partitions < std::ssize(queue.partitions);
}

Error Cluster::check_command(const HoldTopic& command) const {
  if (level_ < kLevelOfHeldTopics || !is_name_of_a_group(command.group)) return Error::kInvalidRequest;
  if (!names_.contains(command.id)) return Error::kUnknownTopic;
  const bool has_room =
      hold_count_ < limits::kGroupSubscriptionsMax || subscriptions_of(command.id).contains(command.group);
  return has_room ? Error::kNone : Error::kLimit;
}

void Cluster::execute(const HoldTopic& command, ApplyResult& result) {
  const GroupSubscription hold{static_cast<std::int32_t>(topic(command.id)->partitions.size()),
                               command.now_ms};
  add_hold(command.group, command.id, hold, result);
}

void Cluster::add_hold(const std::string& group, const TopicId& id, const GroupSubscription& hold,
                       ApplyResult& result) {
  if (!holds_[id].emplace(group, hold).second) return;
  ++hold_count_;
  holds_by_group_.emplace(group, id);
  deleted_groups_.erase(group);
  result.changes.emplace_back(TopicHeld{id, group});
}

Error Cluster::check_command(const MakeQueue& command) const {
  if (level_ < kLevelOfQueues) return Error::kInvalidRequest;
  std::set<std::string> names;
  std::set<TopicId> ids;
  std::size_t partitions = places_.size();
  for (const CreateTopic& created : command.created) {
    if (const Error error = check_command(created); error != Error::kNone) return error;
    if (!names.insert(collision_key(created.name)).second || !ids.insert(created.id).second)
      return Error::kInvalidRequest;
    partitions += created.partitions.size();
  }
  for (const SetTopicConfigs& change : command.changed) {
    if (const Error error = check_command(change); error != Error::kNone) return error;
    if (!ids.insert(change.id).second) return Error::kInvalidRequest;
  }
  std::size_t holds = hold_count_;
  for (const MakeQueue::Hold& hold : command.holds) {
    if (!is_name_of_a_group(hold.group)) return Error::kInvalidRequest;
    if (!ids.contains(hold.id) && !names_.contains(hold.id)) return Error::kUnknownTopic;
    if (!subscriptions_of(hold.id).contains(hold.group)) ++holds;
  }
  return partitions <= limits::kPartitionsMax && holds <= limits::kGroupSubscriptionsMax ? Error::kNone
                                                                                         : Error::kLimit;
}

void Cluster::execute(const MakeQueue& command, const PreparedEntry& entry, ApplyResult& result) {
  for (const CreateTopic& created : command.created) execute(created, entry, result);
  for (const SetTopicConfigs& change : command.changed) execute(change, result);
  // With no partitions in the hold, each counts as added later, and is read from its start.
  for (const MakeQueue::Hold& hold : command.holds)
    add_hold(hold.group, hold.id, GroupSubscription{}, result);
  if (!command.created.empty()) result.outcome.topic_id = command.created.front().id;
}

Error Cluster::check_command(const ReleaseTopics& command) const {
  return level_ >= kLevelOfHeldTopics && is_name_of_a_group(command.group) ? Error::kNone
                                                                           : Error::kInvalidRequest;
}

void Cluster::execute(const ReleaseTopics& command, ApplyResult& result) {
  const auto release = [&](auto at) {
    hold_count_ -= at->second.erase(command.group);
    holds_by_group_.erase({command.group, at->first});
    if (!at->second.empty()) return;
    const Topic& unread = *topic(at->first);
    holds_.erase(at);
    if (level_ >= kLevelOfGuardedSubscriptions && keeps_unfinished_for_now(unread))
      execute(SetTopicConfigs{.id = unread.id,
                              .set = {},
                              .remove = {std::string(kKeepsUnfinished), std::string(kKeepsUnfinishedForNow)}},
              result);
  };
  for (const TopicId& id : command.ids)
    if (const auto at = holds_.find(id); at != holds_.end()) release(at);
  if (!command.ids.empty()) return;
  while (holds_any_topic(command.group))
    release(holds_.find(holds_by_group_.lower_bound({command.group, TopicId()})->second));
  if (group_configs_.contains(command.group)) deleted_groups_[command.group] = applied_;
}

void Cluster::execute(const SetGroupConfigs& command, ApplyResult&) {
  Configs configs = changed(configs_of_group(command.group), command);
  links_.change_group(command.group, configs_of_group(command.group), configs);
  if (configs.empty() || !command.set.empty()) deleted_groups_.erase(command.group);
  if (configs.empty())
    group_configs_.erase(command.group);
  else
    group_configs_[command.group] = std::move(configs);
  if (group_configs_.size() > limits::kGroupsWithConfigsMax && !deleted_groups_.empty())
    forget_oldest_deleted_group();
}

void Cluster::forget_oldest_deleted_group() {
  const auto oldest =
      std::ranges::min_element(deleted_groups_, {}, [](const auto& group) { return group.second; });
  links_.change_group(oldest->first, configs_of_group(oldest->first), {});
  group_configs_.erase(oldest->first);
  deleted_groups_.erase(oldest);
}

void Cluster::write_holds(ByteWriter& out) const {
  FieldWriter writer(out, MetadataFields{});
  writer(static_cast<std::uint32_t>(hold_count_));
  for (const auto& [id, holds] : holds_)
    for (const auto& hold : holds) writer(id, hold);
  writer(deleted_groups_);
}

bool Cluster::read_holds(ByteReader& in) {
  FieldReader reader(in, MetadataFields{});
  reader.each<std::pair<TopicId, std::pair<std::string, GroupSubscription>>>([this](const auto& entry) {
    const auto& [id, hold] = entry;
    ++hold_count_;
    holds_by_group_.emplace(hold.first, id);
    return names_.contains(id) && holds_[id].insert(hold).second;
  });
  reader(deleted_groups_);
  const auto has_configs = [this](const auto& group) { return group_configs_.contains(group.first); };
  return in.ok() && std::ranges::all_of(deleted_groups_, has_configs);
}

}  // namespace kontiki::metadata
