// CatchUp: the replicas of a shard that have not been in step with their leaders since the broker started.
// Until they are, another broker that stops may leave their partitions without a majority.
//
// Owned by the ShardBroker, used on its shard.
#pragma once

#include "model/ids.h"

#include <cstdint>
#include <vector>

namespace kontiki::broker {

class ShardContext;

class CatchUp {
 public:
  explicit CatchUp(ShardContext& shard) : shard_(shard) {}
  // With all replicas that the shard has started; tells the broker once they have caught up.
  void begin(std::vector<LogId> replicas);

 private:
  void look();
  bool is_in_step(LogId log_id) const;
  // It counts for the majority, and that has elected a leader. Waiting for others would help nobody.
  bool can_catch_up(LogId log_id) const;

  ShardContext& shard_;
  std::vector<LogId> behind_;
  std::int64_t began_us_ = 0;
  std::int64_t rest_us_ = 0;  // before the next look
};

}  // namespace kontiki::broker
