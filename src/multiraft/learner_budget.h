// LearnerBudget: a token bucket for the entries and snapshots that learners get. A new replica may have to copy
// a whole disk, and no client waits for it. One of the ShardParts.
#pragma once

#include "env/clock.h"
#include "multiraft/replica.h"

#include <cstdint>
#include <span>

namespace kontiki::multiraft {

class LearnerBudget {
 public:
  LearnerBudget(const env::Clock& clock, std::size_t shards, std::size_t rate)
      : clock_(clock), shards_(shards), rate_(rate) {}

  void set_rate(std::size_t rate) { rate_ = rate; }
  void add_proposed(const Replica& replica, std::span<const Entry> entries);
  // Both do nothing for a voter.
  bool may_fill(const Replica& replica, NodeId peer);
  void charge(const Replica& replica, NodeId peer, std::uint64_t bytes);

 private:
  static bool is_being_filled(const Replica& replica, NodeId peer);

  const env::Clock& clock_;
  const std::size_t shards_;
  std::size_t rate_;                // bytes a second, of all shards together
  std::int64_t learner_bytes_ = 0;  // may be sent now; below 0: were sent in advance
  std::int64_t learner_at_us_ = 0;  // when the bucket was last filled
};

}  // namespace kontiki::multiraft
