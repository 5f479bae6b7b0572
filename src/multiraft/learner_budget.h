// LearnerBudget: a token bucket for the entries and snapshots that learners get. A new replica may have to copy
// a whole disk, and no client waits for it. The shards that are filling a learner share the node's rate evenly.
// One of the ShardParts.
#pragma once

#include "env/clock.h"
#include "multiraft/replica.h"

#include <cstdint>
#include <functional>
#include <span>
#include <utility>

namespace kontiki::multiraft {

class LearnerBudget {
 public:
  // Calls count_other_shard() of every other shard.
  using Announce = std::function<void(bool is_filling)>;

  LearnerBudget(const env::Clock& clock, std::size_t rate, Announce announce)
      : clock_(clock), announce_(std::move(announce)), rate_(rate) {}

  void set_rate(std::size_t rate);
  void add_proposed(const Replica& replica, std::span<const Entry> entries);
  // Both do nothing for a voter.
  bool may_fill(const Replica& replica, NodeId peer);
  void charge(const Replica& replica, NodeId peer, std::uint64_t bytes);
  // Runs at each upkeep. The shard gives up its share if no learner has wanted entries since the last call.
  void release_unused_share();
  // Another shard has begun or ceased to fill learners.
  void count_other_shard(bool is_filling) { other_shards_ += is_filling ? 1 : -1; }

 private:
  static bool is_being_filled(const Replica& replica, NodeId peer);
  void set_filling(bool is_filling);

  const env::Clock& clock_;
  const Announce announce_;
  std::size_t rate_;                // bytes a second, of all shards together
  bool is_filling_ = false;         // as the other shards were told
  bool was_wanted_ = false;         // since the last upkeep
  std::int64_t other_shards_ = 0;   // that are filling
  std::int64_t learner_bytes_ = 0;  // may be sent now; below 0: were sent in advance
  std::int64_t learner_at_us_ = 0;  // when the bucket was last filled
};

}  // namespace kontiki::multiraft
