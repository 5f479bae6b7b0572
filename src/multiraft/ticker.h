// Ticker: gives raft ticks to the replicas that need them. It has no timer while all replicas are quiet.
// One of the ShardParts.
#pragma once

#include "base/queue.h"
#include "env/executor.h"
#include "multiraft/group.h"

#include <vector>

namespace kontiki::multiraft {

class Ticker {
 public:
  explicit Ticker(ShardParts& shard) : shard_(shard) {}

  // The replica gets the next tick.
  void set_active(Group& group);
  void stop();

 private:
  void tick();
  void tick(GroupId id);

  ShardParts& shard_;
  std::vector<GroupId> active_;  // need the next tick
  Queue<GroupId> ticking_;       // have yet to get the running tick
  env::TimerId tick_timer_ = env::TimerId::kNone;
};

}  // namespace kontiki::multiraft
