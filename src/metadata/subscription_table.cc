#include "metadata/subscription_table.h"

#include "metadata/fields.h"

#include <cstdint>

namespace kontiki::metadata {

const GroupSubscriptions& SubscriptionTable::of(const TopicId& id) const {
  static const GroupSubscriptions kNoGroups;
  const auto at = by_topic_.find(id);
  return at == by_topic_.end() ? kNoGroups : at->second;
}

bool SubscriptionTable::has_group(std::string_view group) const {
  const auto at = by_group_.lower_bound({std::string(group), TopicId()});
  return at != by_group_.end() && at->first == group;
}

std::vector<TopicId> SubscriptionTable::topics_of(const std::string& group) const {
  std::vector<TopicId> ids;
  for (auto at = by_group_.lower_bound({group, TopicId()}); at != by_group_.end() && at->first == group; ++at)
    ids.push_back(at->second);
  return ids;
}

bool SubscriptionTable::add(const std::string& group, const TopicId& id,
                            const GroupSubscription& subscription) {
  by_group_.emplace(group, id);
  return by_topic_[id].emplace(group, subscription).second;
}

bool SubscriptionTable::remove(const std::string& group, const TopicId& id) {
  if (by_group_.erase({group, id}) == 0) return false;
  const auto at = by_topic_.find(id);
  at->second.erase(group);
  if (at->second.empty()) by_topic_.erase(at);
  return true;
}

void SubscriptionTable::remove_topic(const TopicId& id) {
  for (const auto& [group, subscription] : of(id)) by_group_.erase({group, id});
  by_topic_.erase(id);
}

// An adopted topic may have an ordinary subscription, which shows the growth by its partitions.
void SubscriptionTable::note_growth(const Topic& queue) {
  if (!of(queue.id).contains(queue.name)) return;
  GroupSubscription& own = by_topic_.at(queue.id).at(queue.name);
  if (own == kHoldOfNewQueue) own = kHoldOfGrownQueue;
}

void SubscriptionTable::write(ByteWriter& out) const {
  FieldWriter writer(out, MetadataFields{});
  writer(static_cast<std::uint32_t>(size()));
  for (const auto& [id, groups] : by_topic_)
    for (const auto& group : groups) writer(id, group);
}

bool SubscriptionTable::read(ByteReader& in, const std::function<bool(const TopicId&)>& is_topic) {
  using Row = std::pair<TopicId, std::pair<std::string, GroupSubscription>>;
  return FieldReader(in, MetadataFields{}).each<Row>([&](const Row& row) {
    const auto& [id, group] = row;
    return is_topic(id) && add(group.first, id, group.second);
  });
}

}  // namespace kontiki::metadata
