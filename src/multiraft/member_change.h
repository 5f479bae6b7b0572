// MemberChange: moves one replica to its target replicas, in steps that each leader can continue. New replicas
// are learners until they have caught up. Then one joint configuration takes all new ones in and all old ones
// out. The object keeps nothing that a new leader would miss: it starts from the replica's configuration. Why
// these steps are safe: docs/design/consensus.md.
//
// Owned by the code that drives the replica (the broker's Reassigner, a test), used on the replica's shard, not
// from within StateMachine::apply.
#pragma once

#include "model/ids.h"
#include "multiraft/replica.h"

#include <cstdint>
#include <vector>

namespace kontiki::multiraft {

class MemberChange {
 public:
  enum class State : std::uint8_t {
    kNotLeader,  // nothing to do here
    kUnderWay,
    kDone,  // the members are the target, and the configuration that says so is committed
  };

  // The next step, if its time has come; to be called every tenth of a second or so while it is not kDone.
  // Reassignments of one log are numbered by rising `epoch`s, from 1; `replicas` are voters, not empty.
  State drive(Replica& replica, std::uint64_t epoch, std::vector<NodeId> replicas);

 private:
  // Catching up goes in rounds (Raft dissertation, 4.2.1): a learner has caught up when it has, within a few
  // calls, what the leader had at the first of them.
  struct Round {
    NodeId learner;
    Index goal;
    std::uint32_t calls = 0;
  };
  bool caught_up(const Replica& replica, const std::vector<NodeId>& learners);

  Term term_;  // that the rounds are of
  std::vector<Round> rounds_;
};

}  // namespace kontiki::multiraft
