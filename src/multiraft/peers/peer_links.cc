#include "multiraft/peers/peer_links.h"

#include "multiraft/shard_parts.h"

#include <utility>

namespace kontiki::multiraft {

void PeerLinks::add(const PeerAddress& peer) {
  shard_.peers.add(peer.slot);
  if (!shard_.closed) shard_.transport.add(peer);
}

void PeerLinks::remove(NodeId slot) {
  shard_.transport.remove(slot);
  shard_.transfers.cancel_all(slot);
  shard_.peers.remove(slot);
}

void PeerLinks::set_link(NodeId slot, bool up) {
  Peer* peer = shard_.peers.at(slot);
  const bool was_up = peer->up();
  peer->link_up = up;
  if (up) shard_.leaders.send_all(slot);
  changed(*peer, was_up);
}

void PeerLinks::set_alive(NodeId slot, bool alive) {
  Peer* peer = shard_.peers.at(slot);
  const bool was_up = peer->up();
  peer->alive = alive;
  changed(*peer, was_up);
}

void PeerLinks::set_broker(NodeId slot, NodeId broker) {
  Peer* peer = shard_.peers.at(slot);
  peer->broker = broker;
  // Replicas whose members are named by broker id could not be told of it before.
  if (peer->up()) changed(*peer, false);
}

void PeerLinks::changed(Peer& peer, bool was_up) {
  if (peer.up() == was_up || shard_.closed) return;
  if (!peer.up()) shard_.early.forget(peer);
  update_replicas(peer);
  if (!peer.up()) shard_.rooms.serve_held_brokers();
}

// A connection of the peer is new. What it had sent or been sent on the one before may be lost although the
// node as a whole never was down, so whoever leads asks it anew how far it is.
void PeerLinks::reconnected(NodeId slot) {
  const Peer* peer = shard_.peers.at(slot);
  if (peer != nullptr && peer->up() && !shard_.closed) update_replicas(*peer);
}

// Nothing came for long: whatever its connections still hold will not arrive in time.
void PeerLinks::abandon(NodeId slot) {
  shard_.transport.abandon(slot, "silent for too long");
}

void PeerLinks::update_replicas(const Peer& peer) {
  const bool goes_on = !changes_.all_delivered();
  for (auto& [id, replica] : shard_.replicas) {
    if (!replica->state.awaits_peer_changes) changes_.wait(id);
    replica->state.awaits_peer_changes = true;
  }
  changes_.add({.slot = peer.slot, .broker = peer.broker, .up = peer.up()});
  if (Replica* metadata = shard_.find(kMetadataLog))
    deliver_changes(*metadata);  // others wait for its leader
  if (!goes_on) update_next_replicas();
}

void PeerLinks::update_next_replicas() {
  for (std::size_t left = shard_.options.replicas_at_once; left > 0 && !changes_.all_delivered(); --left) {
    if (Replica* replica = shard_.find(changes_.next())) {
      replica->state.awaits_peer_changes = false;
      deliver_changes(*replica);
    }
    changes_.next_is_done();
  }
  if (!changes_.all_delivered()) shard_.executor.post([this] { update_next_replicas(); });
}

// Before anything else that happens to the replica since. Otherwise:
//   1. the leader's node dies and is back, and the replica has yet to hear of either;
//   2. what the node says now arrives, and the replica follows it;
//   3. it hears that the node died, and gives up a leader that lives.
// A leader may be no member: while it removes itself, or of a follower that has yet to hear of its own
// addition.
void PeerLinks::deliver_changes(Replica& replica) {
  while (replica.state.next_peer_change < changes_.end()) {
    const PeerChange change = changes_.at(replica.state.next_peer_change++);
    for (NodeId member : {change.slot, change.broker == change.slot ? kNoNode : change.broker}) {
      if (member == kNoNode) continue;
      if (!replica.core().configuration().is_member(member) && replica.leader() != member) continue;
      // Pieces or answers may be lost. The core asks for the snapshot again.
      shard_.transfers.cancel(replica.id(), member);
      if (change.up) {
        shard_.loop.step_now(replica, raft::PeerUp{member}, {});
      } else {
        shard_.loop.step_now(replica, raft::PeerDown{member}, {});
      }
      if (replica.is_leader()) shard_.leaders.refresh_in_sync(replica);
    }
  }
}

// The core takes a member for alive that nobody told it of, so it is told of each one that is new to it:
//   1. a node is added while it is down;
//   2. nothing breaks, since there was no connection, and nobody ever says PeerDown;
//   3. the leader counts it as alive for ever: it neither steps down nor sends it anything when it comes.
void PeerLinks::introduce_members(Replica& replica) {
  if (replica.core().configuration() == replica.state.introduced) return;
  const Configuration before = std::exchange(replica.state.introduced, replica.core().configuration());
  const Configuration now = replica.state.introduced;
  for (const auto* members : {&now.voters, &now.outgoing, &now.learners})
    for (const NodeId member : *members) {
      if (member == replica.core().self() || before.is_member(member)) continue;
      const Peer* peer = shard_.peers.of(member);
      if (peer != nullptr && peer->up()) {
        shard_.loop.step(replica, raft::PeerUp{member});
      } else {
        shard_.loop.step(replica, raft::PeerDown{member});
      }
    }
  if (replica.is_leader()) shard_.leaders.refresh_in_sync(replica);
}

}  // namespace kontiki::multiraft
