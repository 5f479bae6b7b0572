// EarlyMessages: keeps raft messages for replicas that this node has not created yet. The leader of a new
// partition may be faster than the metadata. One of the ShardParts.
#pragma once

#include "multiraft/peers/frame.h"
#include "multiraft/peers/peer_table.h"

#include <cstdint>
#include <unordered_map>
#include <vector>

namespace kontiki::multiraft {

class EarlyMessages {
 public:
  void keep(RaftMessage message, std::int64_t now_us);
  std::vector<RaftMessage> take(LogId id);
  void forget(const Peer& peer);
  void expire(std::int64_t now_us);

 private:
  struct Early {
    std::vector<RaftMessage> messages;  // without entries
    std::int64_t until_us = 0;
  };
  std::unordered_map<LogId, Early> early_;
  std::size_t early_messages_ = 0;  // Invariant: the number of all messages in early_
};

}  // namespace kontiki::multiraft
