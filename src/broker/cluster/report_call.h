// ReportCall: a question for the ClusterNode::reporter() of another broker. Ask only on shard 0.
#pragma once

#include "broker/cluster/peer_call.h"

#include <string>

namespace kontiki::broker {

struct ReportCall {
  static constexpr PeerCall kKind = PeerCall::kReport;
  using Answer = std::string;
  std::string question = {};
  static void fields(auto& io, auto& self) { io(self.question); }
};
void serve(ShardContext& at, ReportCall call, CallDone<ReportCall> done);

}  // namespace kontiki::broker
