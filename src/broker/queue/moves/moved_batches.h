// The way of a moved batch from the leader of its source to the leader of its target.
#pragma once

#include "base/slice.h"
#include "broker/cluster/peer_call.h"
#include "broker/replicas/move_answer.h"
#include "model/ids.h"

namespace kontiki::broker {

template <>
struct FieldsOf<MoveAnswer> {
  static void fields(auto& io, auto& self) { io(self.error, self.newest); }
};

struct MovedBatchCall {
  static constexpr PeerCall kKind = PeerCall::kMovedBatch;
  using Answer = MoveAnswer;
  LogId partition = {};  // the target
  Slice batch = {};
  static void fields(auto& io, auto& self) { io(self.partition, self.batch); }
};
void serve(ShardContext& at, const MovedBatchCall& call, CallDone<MovedBatchCall> done);

// `done` runs once on the same shard, in a task of its own.
void send_moved(ShardContext& home, LogId target, Slice batch, MoveDone done);

}  // namespace kontiki::broker
