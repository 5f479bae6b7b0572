#include "group/share_assignor.h"

#include <algorithm>
#include <cstddef>
#include <map>

namespace kontiki::group {
namespace {

constexpr std::size_t kNone = SIZE_MAX;

// Spreads items over as many holders or fewer, as evenly as can be. `before`: where each item was; it stays if
// that is even. The holders from `first` on get what is left over.
std::vector<std::size_t> spread(const std::vector<std::vector<std::size_t>>& before, std::size_t holders,
                                std::size_t first) {
  std::vector<std::size_t> places(before.size(), kNone), loads(holders);
  const std::size_t each = before.size() / holders;
  std::size_t larger = before.size() % holders;  // so many holders have one more
  const auto put = [&](std::size_t item, std::size_t holder) {
    if (loads[holder] > each || (loads[holder] == each && larger == 0)) return false;
    if (loads[holder] == each) --larger;
    ++loads[holder];
    places[item] = holder;
    return true;
  };
  for (std::size_t item = 0; item < before.size(); ++item)
    for (const std::size_t holder : before[item])
      if (put(item, holder)) break;
  std::size_t turn = first;
  for (std::size_t item = 0; item < before.size(); ++item) {
    if (places[item] != kNone) continue;
    // Whoever has too few comes first: once all have enough, one round gives out the rest.
    while (!put(item, turn % holders)) ++turn;
  }
  return places;
}

}  // namespace

std::vector<Partitions> assign_shared(std::span<const Consumer* const> members,
                                      const TopicDirectory& topics) {
  std::map<std::string_view, std::vector<std::size_t>> subscribers;  // by topic
  for (std::size_t i = 0; i < members.size(); ++i)
    for (const std::string& topic : members[i]->topics) subscribers[topic].push_back(i);
  std::vector<Partitions> targets(members.size());
  std::size_t turn = 0, pairs_left = kSharedPairsMax;
  for (const auto& [name, subscribed] : subscribers) {
    const auto topic = topics.find(name);
    if (!topic || topic->partitions <= 0) continue;
    const auto partitions = static_cast<std::size_t>(topic->partitions);
    if (const std::size_t pairs = partitions * subscribed.size(); pairs <= pairs_left) {
      pairs_left -= pairs;
      for (const std::size_t member : subscribed)
        for (std::int32_t number = 0; number < topic->partitions; ++number)
          targets[member][topic->id].push_back(number);
      continue;
    }
    const bool has_more_members = subscribed.size() > partitions;
    std::vector<std::vector<std::size_t>> before(std::max(subscribed.size(), partitions));
    for (std::size_t i = 0; i < subscribed.size(); ++i) {
      const auto had = members[subscribed[i]]->target.find(topic->id);
      if (had == members[subscribed[i]]->target.end()) continue;
      for (const std::int32_t number : had->second) {
        const auto partition = static_cast<std::size_t>(number);
        if (partition >= partitions) continue;
        has_more_members ? before[i].push_back(partition) : before[partition].push_back(i);
      }
    }
    const auto places = spread(before, std::min(subscribed.size(), partitions), turn++);
    for (std::size_t item = 0; item < places.size(); ++item) {
      const std::size_t member = has_more_members ? item : places[item];
      const std::size_t partition = has_more_members ? places[item] : item;
      targets[subscribed[member]][topic->id].push_back(static_cast<std::int32_t>(partition));
    }
  }
  return targets;
}

}  // namespace kontiki::group
