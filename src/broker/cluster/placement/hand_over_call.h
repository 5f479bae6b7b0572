// HandOverCall: asks the leader of a log to hand the lead to another replica. Whether it worked shows in who leads.
#pragma once

#include "broker/cluster/peer_call.h"

namespace kontiki::broker {

struct HandOverCall {
  static constexpr PeerCall kKind = PeerCall::kHandOver;
  using Answer = NoFields;
  LogId log_id = {};
  NodeId to = {};
  static void fields(auto& io, auto& self) { io(self.log_id, self.to); }
};
void serve(ShardContext& at, HandOverCall call, CallDone<HandOverCall> done);

}  // namespace kontiki::broker
