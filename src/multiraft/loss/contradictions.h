// Contradictions: stops a replica whose leader has other entries in the place of committed ones. Only a majority that
// has lost data unnoticed elects such a leader, so this replica may have the last copy. It keeps its files and takes no
// more messages, until the operator gives the entries up. See docs/design/repair.md. One of the ShardParts.
#pragma once

#include "multiraft/peers/raft_messages.h"
#include "multiraft/replica.h"

#include <span>

namespace kontiki::multiraft {

class Contradictions {
 public:
  explicit Contradictions(ShardParts& shard) : shard_(shard) {}

  // Before the core gets the message. Not from within a step of the replica.
  void stop_if_contradicted(Replica& replica, const RaftMessage& message);
  // For a replica that has the doubt kContradicted.
  void keep_stopped(Replica& replica);

 private:
  bool replaces_committed(const Replica& replica, const raft::AppendRequest& request) const;
  bool differs_within_a_term(const Replica& replica, std::span<const Entry> entries) const;

  ShardParts& shard_;
};

}  // namespace kontiki::multiraft
