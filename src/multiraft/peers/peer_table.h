// PeerTable: the other nodes as one shard sees them. PeerLinks keeps it current. One of the ShardParts.
#pragma once

#include "multiraft/options.h"

#include <algorithm>
#include <vector>

namespace kontiki::multiraft {

struct Peer {
  NodeId slot;
  NodeId broker = kNoNode;
  bool alive = false;    // its frames reach this node
  bool link_up = false;  // this shard's link to it stands
  bool up() const { return alive && link_up; }
  bool is(NodeId member) const { return member == slot || (member == broker && broker != kNoNode); }
};

class PeerTable {
 public:
  explicit PeerTable(const NodeOptions& options) : options_(options), self_slot_(options.self_slot) {
    for (const PeerAddress& peer : options.peers) peers_.push_back({.slot = peer.slot});
  }

  const std::vector<Peer>& all() const { return peers_; }
  // Both return null for an unknown node. A member is named by its slot or by its broker id.
  Peer* at(NodeId slot) {
    const auto found = std::ranges::find(peers_, slot, &Peer::slot);
    return found == peers_.end() ? nullptr : &*found;
  }
  Peer* of(NodeId member) {
    for (Peer& peer : peers_)
      if (peer.is(member)) return &peer;
    return nullptr;
  }
  NodeId broker_of(NodeId member) {
    if (member == options_.self || member == self_slot_) return options_.self;
    const Peer* peer = of(member);
    return peer == nullptr ? kNoNode : peer->broker;
  }

  void set_self_slot(NodeId slot) { self_slot_ = slot; }
  // The slot of a broker that is no seed is its broker id.
  void add(NodeId slot) {
    if (at(slot) == nullptr) peers_.push_back({.slot = slot, .broker = std::max(slot, kNoNode)});
  }
  void remove(NodeId slot) {
    std::erase_if(peers_, [slot](const Peer& peer) { return peer.slot == slot; });
  }

 private:
  const NodeOptions& options_;
  NodeId self_slot_;
  std::vector<Peer> peers_;
};

}  // namespace kontiki::multiraft
