// Cluster: the commands that change which topics share groups read, the making of queues, and the deletion of topics.
#include "base/limits.h"
#include "metadata/cluster.h"
#include "metadata/levels.h"
#include "metadata/names.h"
#include "metadata/replay_levels.h"
#include "metadata/subscriptions.h"

#include <cstdint>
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

bool Cluster::has_grown(const Topic& queue) const {
  const GroupSubscriptions& holds = subscriptions_of(queue.id);
  const auto own = holds.find(queue.name);
  return level_ >= kLevelOfGrownQueues && own != holds.end() && own->second != kHoldOfNewQueue &&
         own->second.partitions < std::ssize(queue.partitions);
}

Error Cluster::check_command(const HoldTopic& command) const {
  if (level_ < kLevelOfHeldTopics || !is_name_of_a_group(command.group)) return Error::kInvalidRequest;
  if (!names_.contains(command.id)) return Error::kUnknownTopic;
  const bool has_room = subscriptions_.size() < limits::kGroupSubscriptionsMax ||
                        subscriptions_of(command.id).contains(command.group);
  return has_room ? Error::kNone : Error::kLimit;
}

void Cluster::execute(const HoldTopic& command, ApplyResult& result) {
  const GroupSubscription hold{static_cast<std::int32_t>(topic(command.id)->partitions.size()),
                               command.now_ms};
  add_hold(command.group, command.id, hold, result);
}

void Cluster::add_hold(const std::string& group, const TopicId& id, const GroupSubscription& hold,
                       ApplyResult& result) {
  if (!subscriptions_.add(group, id, hold)) return;
  group_configs_.note_use(group);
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
  std::size_t holds = subscriptions_.size();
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
  const bool is_deletion = command.ids.empty();
  for (const TopicId& id : is_deletion ? subscriptions_.topics_of(command.group) : command.ids) {
    if (!subscriptions_.remove(command.group, id) || !subscriptions_of(id).empty()) continue;
    if (level_ >= kLevelOfGuardedSubscriptions && keeps_unfinished_for_now(*topic(id)))
      execute(SetTopicConfigs{.id = id,
                              .set = {},
                              .remove = {std::string(kKeepsUnfinished), std::string(kKeepsUnfinishedForNow)}},
              result);
  }
  if (is_deletion) group_configs_.note_deletion(command.group, applied_);
}

void Cluster::execute(const DeleteTopic& command, ApplyResult& result) {
  const auto it = topics_.find(names_.at(command.id));
  if (leaves_tombstone(it->second)) tiering_.tombstones.emplace(command.id, it->first);
  // A new topic of this name lacks the settings that keep unfinished events, so no take may revive a subscription.
  // The mirror of a copy brings both back.
  if (level_ >= kLevelOfEndingSubscriptions && !it->second.is_copy())
    for (const auto& hold : subscriptions_of(command.id))
      if (has_subscription(*this, it->second, hold.first) && subscriptions_.topics_of(hold.first).size() == 1)
        group_configs_.note_deletion(hold.first, applied_);
  for (const PartitionInfo& partition : it->second.partitions) {
    places_.remove_from(partition.log_id);
    count_replicas(partition, -1);
    reassigning_.erase(partition.log_id);
    schedules_.remove_all_in(partition.log_id);
  }
  collisions_.erase(collision_key(it->first));
  names_.erase(command.id);
  subscriptions_.remove_topic(command.id);
  links_.change_topic(it->first, it->second.configs, {});
  result.changes.push_back(TopicDeleted{std::move(it->second)});
  topics_.erase(it);
}

}  // namespace kontiki::metadata
