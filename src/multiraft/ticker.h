// Ticker: gives raft ticks to the replicas that need them. It has no timer while all replicas are quiet.
// One of the ShardParts.
#pragma once

#include "base/queue.h"
#include "env/executor.h"
#include "multiraft/replica.h"

#include <vector>

namespace kontiki::multiraft {

class Ticker {
 public:
  explicit Ticker(ShardParts& shard) : shard_(shard) {}

  // The replica gets the next tick.
  void set_active(Replica& replica);
  void stop();

 private:
  void tick();
  void tick(LogId id);

  ShardParts& shard_;
  std::vector<LogId> active_;  // need the next tick
  Queue<LogId> ticking_;       // have yet to get the running tick
  env::TimerId tick_timer_ = env::TimerId::kNone;
};

}  // namespace kontiki::multiraft
