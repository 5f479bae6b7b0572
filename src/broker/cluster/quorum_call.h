// QuorumCall: asks the leader of the metadata how far its replicas are. Used on shard 0.
#pragma once

#include "broker/cluster/peer_call.h"

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

namespace kontiki::broker {

// The metadata log as its leader knows it.
struct QuorumState {
  struct Member {
    NodeId node;  // kNoNode: no broker has filled this voter slot yet
    Index held;   // durable there
    bool alive = false;
    static void fields(auto& io, auto& self) { io(self.node, self.held, self.alive); }
    friend bool operator==(const Member&, const Member&) = default;
  };
  NodeId leader = kNoNode;
  Term term;
  Index committed;
  Index last;
  std::int64_t wall_ms = 0;  // of the leader, when it said this
  std::vector<Member> voters;
  std::vector<Member> observers = {};  // brokers that joined
  static void fields(auto& io, auto& self) {
    io(self.leader, self.term, self.committed, self.last, self.wall_ms);
    io.short_list(self.voters);
    if (io.has_more(!self.observers.empty())) io.short_list(self.observers);
  }
  friend bool operator==(const QuorumState&, const QuorumState&) = default;
};

struct QuorumCall : NoFields {
  static constexpr PeerCall kKind = PeerCall::kQuorum;
  using Answer = QuorumState;
};
void serve(ShardContext& at, QuorumCall call, CallDone<QuorumCall> done);

// `done` gets nothing if no leader can be reached.
void ask_quorum(ShardContext& first, std::move_only_function<void(std::optional<QuorumState>)> done);

}  // namespace kontiki::broker
