// CompactedCall: asks how far a replica is compacted. A tombstone stays until no
// replica has the values that it deletes. See docs/design/storage.md.
#pragma once

#include "broker/cluster/peer_call.h"

#include <functional>
#include <vector>

namespace kontiki::broker {

struct CompactedCall {
  static constexpr PeerCall kKind = PeerCall::kCompacted;
  struct Answer {
    Offset below{0};
    std::vector<NodeId> members = {};  // of the log, as this replica knows them; sorted
    static void fields(auto& io, auto& self) { io(self.below, self.members); }
  };
  LogId partition = {};
  static void fields(auto& io, auto& self) { io(self.partition); }
};
void serve(ShardContext& at, const CompactedCall& call, CallDone<CompactedCall> done);

// See ShardContext::ask_compacted().
void ask_replicas_compacted(ShardContext& home, const multiraft::Replica& replica,
                            std::move_only_function<void(Offset)> done);

}  // namespace kontiki::broker
