// LearnerBudget: a token bucket for the entries and snapshots that learners get. A new replica may have to copy
// a whole disk, and no client waits for it. The shards that are filling a learner share the node's rate evenly.
// One of the ShardParts.
#pragma once

#include "multiraft/replica.h"

#include <cstdint>
#include <span>

namespace kontiki::multiraft {

struct ShardParts;

class LearnerBudget {
 public:
  LearnerBudget(ShardParts& shard, std::size_t rate) : shard_(shard), rate_(rate) {}

  void set_rate(std::size_t rate) { rate_ = rate; }
  void add_proposed(const Replica& replica, std::span<const Entry> entries);
  // Both do nothing for a voter.
  bool may_fill(const Replica& replica, NodeId peer);
  void charge(const Replica& replica, NodeId peer, std::uint64_t bytes);
  // Runs at each upkeep. The shard gives up its share if no learner has wanted entries since the last call.
  void release_unused_share();

 private:
  static bool is_being_filled(const Replica& replica, NodeId peer);
  void set_filling(bool is_filling);

  ShardParts& shard_;
  std::size_t rate_;                // bytes a second, of all shards together
  bool is_filling_ = false;         // as the other shards were told
  bool was_wanted_ = false;         // since the last upkeep
  std::int64_t other_shards_ = 0;   // that are filling
  std::int64_t learner_bytes_ = 0;  // may be sent now; below 0: were sent in advance
  std::int64_t learner_at_us_ = 0;  // when the bucket was last filled
};

}  // namespace kontiki::multiraft
