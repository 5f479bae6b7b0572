// The calls between a partition's leader and a follower at which consumers read (docs/design/paths.md).
#pragma once

#include "broker/cluster/peer_call.h"
#include "broker/replicas/rack_notes.h"

namespace kontiki::broker {

template <>
struct FieldsOf<FollowerOffer> {
  static void fields(auto& io, auto& self) { io(self.first, self.last); }
};

// The leader asks at which offsets the follower takes consumers.
struct FollowerOfferCall {
  static constexpr PeerCall kKind = PeerCall::kFollowerOffer;
  using Answer = FollowerOffer;
  LogId partition = {};
  static void fields(auto& io, auto& self) { io(self.partition); }
};
void serve(ShardContext& at, const FollowerOfferCall& call, CallDone<FollowerOfferCall> done);

// The follower asks for each commit index at once: see raft::SendCommits.
struct SendCommitsCall {
  static constexpr PeerCall kKind = PeerCall::kSendCommits;
  using Answer = NoFields;
  LogId partition = {};
  NodeId follower = {};
  Index until = {};
  static void fields(auto& io, auto& self) { io(self.partition, self.follower, self.until); }
};
void serve(ShardContext& at, const SendCommitsCall& call, CallDone<SendCommitsCall> done);

}  // namespace kontiki::broker
