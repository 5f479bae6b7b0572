// PreferredLeaders: returns leadership to the preferred replicas, the first of each partition's list, like
// Kafka's auto.leader.rebalance.enable. Otherwise a broker that was gone for a moment would lead nothing any
// more.
//
// A change of leaders costs clients a moment. So none moves to a broker that comes and goes. Each leadership
// is offered once when its broker has been stable for a while, and once in each round, whether it was taken
// or not. Owned by the ShardBroker, used only on its shard, for the partitions that the shard leads.
#pragma once

#include "broker/shard/deadlines.h"
#include "model/ids.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

namespace kontiki::broker {

class ShardContext;

class PreferredLeaders {
 public:
  static constexpr std::int64_t kQuietUs = 30'000'000;   // from a broker's coming to the first offer to it
  static constexpr std::int64_t kRoundUs = 300'000'000;  // from one round to the next
  static constexpr std::int64_t kTurnUs = 1'000'000;
  static constexpr std::size_t kPerTurnMax = 50;  // so that not all clients look for new leaders at once

  explicit PreferredLeaders(ShardContext& shard) : shard_(shard) {}

  void begin() { round_later(); }
  void brokers_changed(const std::vector<NodeId>& came_or_went);

 private:
  void round_later();
  void look(std::optional<NodeId> preferred);  // none: at all leads
  void turn();
  bool offer(LogId log_id);
  bool is_held_back(LogId log_id);
  std::optional<NodeId> preferred_of(LogId log_id) const;

  ShardContext& shard_;
  std::vector<LogId> left_;  // to be looked at; while there are any, a turn will come
  // Those with locked records, whose holders would lose what they have to say of them: they wait once, for as
  // long as a lock lasts.
  std::set<LogId> held_back_;
  std::map<NodeId, Deadlines::Id> quiet_;  // those that came or went: when they will have come to rest
};

}  // namespace kontiki::broker
