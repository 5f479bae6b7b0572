// Saves a replica's state together with its configurations, and recovers both at a start. Plain functions,
// called on the replica's shard.
#pragma once

#include "multiraft/peers/frame.h"
#include "multiraft/replica.h"

namespace kontiki::multiraft {

struct Recovered {
  raft::Restored restored;
  Index applied;  // by the state machine
  Index covered;  // the snapshot on the disk stands for the log up to here
};

// Restores the machine from the newest snapshot. `first` is the configuration at the creation of the log.
// kDamaged: the data cannot be used, and the machine was not touched.
Result<Recovered, storage::Error> recover(storage::Store& store, const storage::RecoveredLog& found,
                                          const Configuration& first, StateMachine& machine);

Slice state_to_save(const Replica& replica, const Slice& state, Index applied);
Slice state_to_install(const Replica& replica, const SnapshotTransfer& snapshot, const Slice& state);

}  // namespace kontiki::multiraft
