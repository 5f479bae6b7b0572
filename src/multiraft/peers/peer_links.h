// PeerLinks: turns the events of links and liveness into PeerUp and PeerDown events of the raft cores.
// One of the ShardParts.
#pragma once

#include "multiraft/peers/peer_changes.h"
#include "multiraft/peers/peer_table.h"
#include "multiraft/replica.h"

namespace kontiki::multiraft {

class PeerLinks {
 public:
  explicit PeerLinks(ShardParts& shard) : shard_(shard) {}

  // Adds a broker, or changes its address.
  void add(const PeerAddress& peer);
  void remove(NodeId slot);
  void set_link(NodeId slot, bool up);
  void set_alive(NodeId slot, bool alive);
  void set_broker(NodeId slot, NodeId broker);
  void reconnected(NodeId slot);
  void abandon(NodeId slot);

  // Queues the state of the peer for all replicas.
  void update_replicas(const Peer& peer);
  void deliver_changes(Replica& replica);
  // A new replica needs no change before this number.
  std::uint32_t next_change() const { return changes_.end(); }
  void introduce_members(Replica& replica);

 private:
  void changed(Peer& peer, bool was_up);
  void update_next_replicas();

  ShardParts& shard_;
  PeerChanges changes_;
};

}  // namespace kontiki::multiraft
