// RollCall: asks the other brokers whether they are still there, for answers that tell clients where to go. A
// client that loses its connection to a broker that dies asks another one at once, and often sooner than that
// one has noticed. Sent back to the dead broker, it may not ask again for a second.
//
// Owned by the Broker, used on shard 0. One call to each broker at a time, however many ask.
#pragma once

#include "broker/cluster/peer_call.h"
#include "env/executor.h"
#include "model/ids.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

namespace kontiki::broker {

class ClusterNode;

class RollCall {
 public:
  explicit RollCall(ClusterNode& broker) : broker_(broker) {}

  // `done` when every broker that seemed alive has answered a question put after this call, or is known to be
  // gone, on all shards. Who has not answered after kAnswerUsMax is late, and no more waited for until it
  // answers in time again.
  void hold(env::Task done);

 private:
  struct Peer {
    bool is_asked = false;  // and has not answered yet
    bool is_late = false;   // the last time; asked as well, but no round waits for it
  };
  void begin();
  void ask(NodeId broker, std::int64_t deadline_us);
  void answered(NodeId broker, bool is_late);
  void one_done();

  ClusterNode& broker_;
  std::map<NodeId, Peer> peers_;    // those asked or late
  std::size_t open_ = 0;            // so many the round under way waits for
  std::vector<env::Task> waiting_;  // for its end; bounded by the requests under way, as is next_
  std::vector<env::Task> next_;  // came after it had begun: an answer on its way may be older than they are
};

struct PresenceCall : NoFields {
  static constexpr PeerCall kKind = PeerCall::kPresence;
  using Answer = NoFields;
};
void serve(ShardContext& at, PresenceCall call, CallDone<PresenceCall> done);

}  // namespace kontiki::broker
