// Reminders: a leader remembers how far a follower had acknowledged when their link broke. If the follower comes back
// with less, the leader sends it a reminder. A follower that lacks the named entry has lost flushed data, and is in
// doubt. See docs/design/repair.md. One of the ShardParts.
#pragma once

#include "multiraft/replica.h"

#include <map>
#include <unordered_map>

namespace kontiki::multiraft {

class Reminders {
 public:
  explicit Reminders(ShardParts& shard) : shard_(shard) {}

  // Before the core gets PeerDown, by which it forgets the progress of the peer.
  void remember(const Replica& replica, NodeId peer);
  // Before the core gets the message. Not from within a step of the replica.
  void receive(Replica& replica, const raft::Message& message);
  void forget(LogId id) { remembered_.erase(id); }

 private:
  struct Acknowledged {
    Term term;  // of the leader
    Index last;
  };
  void remind_if_behind(Replica& replica, NodeId peer, const raft::AppendReply& reply);
  void doubt_if_lost(Replica& replica, Index acknowledged, Term its_term);

  ShardParts& shard_;
  // Bound: the replicas of this shard, and the brokers. An entry goes when its follower answers in full, or is reminded.
  std::unordered_map<LogId, std::map<NodeId, Acknowledged>> remembered_;
};

}  // namespace kontiki::multiraft
