// StrandedLogs: finds the partitions that cannot elect a leader, because too many of their copies have lost data. Kafka's
// clients wait in silence while a partition has no leader. So Metadata sends them to the broker of such a copy, which
// answers with an error (docs/design/repair.md). Owned by the Broker, used on shard 0.
#pragma once

#include "model/ids.h"

#include <map>

namespace kontiki::broker {

class ShardContext;

class StrandedLogs {
 public:
  // After each round of the StatusBoard. Tells all shards the partitions that two rounds in a row have found.
  void look(ShardContext& first);

 private:
  std::map<LogId, NodeId> found_;  // by the last round, with the broker that answers
  std::map<LogId, NodeId> told_;
};

}  // namespace kontiki::broker
