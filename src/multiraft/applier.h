// Applier: delivers committed entries, role changes and confirmed reads to the state machines, in order.
// One of the ShardParts.
#pragma once

#include "base/histogram.h"
#include "multiraft/log_reader.h"

#include <vector>

namespace kontiki::multiraft {

class Applier {
 public:
  explicit Applier(ShardParts& shard) : shard_(shard), reader_(shard) {}

  // The replica has notices for the next turn.
  void notify(Replica& replica);
  // Once a turn.
  void deliver_notices();
  // From the proposal of an entry until it is applied.
  const Histogram& commit_times() const { return commit_times_; }

 private:
  void deliver_notices(Replica& replica);
  bool apply(Replica& replica, Index to);

  ShardParts& shard_;
  LogReader reader_;
  std::vector<LogId> notified_;  // replicas with notices
  Histogram commit_times_;
};

}  // namespace kontiki::multiraft
