// After a way back in time, a partition or a group may have an open transaction that no coordinator knows. Its leader
// aborts it, since nothing else would end it. See docs/design/repair.md.
#pragma once

#include "broker/cluster/peer_call.h"
#include "model/ids.h"

#include <vector>

namespace kontiki::broker {

// For the logs that the shard leads. It does nothing unless all coordinators answer, so it runs once a minute.
void abort_orphaned_transactions(ShardContext& shard);

// Asks the leader of a transaction coordinator.
struct UnknownProducersCall {
  static constexpr PeerCall kKind = PeerCall::kUnknownProducers;
  struct Answer {
    std::vector<ProducerId> unknown = {};  // rising
    static void fields(auto& io, auto& self) { io(self.unknown); }
  };
  LogId partition = {};
  std::vector<ProducerId> producers = {};
  static void fields(auto& io, auto& self) { io(self.partition, self.producers); }
};
void serve(ShardContext& at, const UnknownProducersCall& call, CallDone<UnknownProducersCall> done);

}  // namespace kontiki::broker
