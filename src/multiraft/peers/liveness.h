// Liveness: tracks the other brokers that answer. One heartbeat per pair of brokers and direction, however
// many replicas they share; any frame counts as one, and so does a part of a large one. A broken connection
// means "down" at once; so does silence after `peer_silence_us`, and the hello of a new process. Runs on
// shard 0 and reports to every shard, whose replicas get PeerUp and PeerDown.
//
// Why replicas need no heartbeats of their own: links keep order and lose nothing silently (transport.h). So a
// follower whose leader's broker lives has everything that the leader sent. A leader that stops leading says
// so (NotLeader, or a vote in a newer term) over the same links. A message is lost only with its link, and a
// lost link is a PeerDown.
#pragma once

#include "base/uuid.h"
#include "env/executor.h"
#include "env/network.h"
#include "model/ids.h"
#include "multiraft/options.h"

#include <cstdint>
#include <optional>
#include <vector>

namespace kontiki::multiraft {

class Node;
struct Hello;

class Liveness {
 public:
  explicit Liveness(Node& node);
  ~Liveness();

  void start();
  void stop();

  // A peer introduced itself on a connection of its own.
  void greeted(const Hello& hello);
  // Likewise, or it answered on one of ours (process 0: not said).
  void met(NodeId slot, NodeId broker, std::uint64_t process);
  void heard(NodeId slot);
  void set_broker(NodeId slot, NodeId broker);  // see Node, as for the next one
  void set_joined(const std::vector<JoinedBroker>& brokers);
  // For Admission: this broker has the slot from now on. Another folder that had it is gone.
  void set_peer(const Roster::Member& holder);
  void remove(NodeId slot);
  // It belongs to another cluster, unless the broker that is registered with its id is meant.
  void is_foreign(NodeId broker);
  // A connection from the peer broke.
  void lost(NodeId slot);

  std::vector<NodeId> alive_brokers() const;  // without this node; sorted
  std::vector<NodeId> slots() const;
  bool is_alive(NodeId slot);
  std::int64_t silent_us(NodeId slot);  // at most since the peer became known
  NodeId broker_of(NodeId member) const;
  NodeId slot_of(NodeId member) const;
  // The data folder that a broker had when it was last met.
  std::optional<Uuid> folder_of(NodeId broker) const;

 private:
  struct Peer {
    NodeId slot;
    NodeId broker = kNoNode;
    bool registered = false;    // the broker, for good; otherwise it is what the peer says
    bool looked_for = false;    // it was registered when this node was last here
    env::Address address = {};  // of one that is no seed
    std::optional<Uuid> folder = {};
    std::optional<JoinedBroker> joined = {};  // as it is registered, if it is no seed
    std::uint64_t process = 0;
    std::int64_t heard_us = 0;
    bool alive = false;
  };
  Peer* find(NodeId slot);
  // The node is reached there. None if there are too many.
  Peer* add(NodeId slot, const env::Address& address);
  void set_joined(const JoinedBroker& broker);
  void forget_strangers();
  void bind(Peer& peer, NodeId broker);
  void set_alive(Peer& peer, bool alive);
  void abandon(NodeId slot);
  void beat();
  void look_who_is_silent();

  Node& node_;
  std::vector<Peer> peers_;
  env::TimerId timer_ = env::TimerId::kNone;
  std::int64_t looked_us_ = 0;  // who is silent
};

}  // namespace kontiki::multiraft
