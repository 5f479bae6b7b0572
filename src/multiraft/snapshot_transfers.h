// SnapshotTransfers: sends snapshots in pieces to members that are behind the start of the log, and installs
// the snapshots that arrive. One of the ShardParts.
#pragma once

#include "multiraft/frame.h"
#include "multiraft/replica.h"

#include <cstdint>
#include <map>
#include <unordered_map>
#include <vector>

namespace kontiki::multiraft {

class SnapshotTransfers {
 public:
  explicit SnapshotTransfers(ShardParts& shard) : shard_(shard) {}

  // The leader's side.
  void send(Replica& replica, NodeId to);
  void piece_wanted(const SnapshotWanted& wanted);
  void answered(const SnapshotDone& done);
  void cancel(LogId id, NodeId to) { sent_snapshots_.erase({id, to}); }
  void cancel_all(NodeId to) {
    std::erase_if(sent_snapshots_, [to](const auto& sent) { return sent.first.second == to; });
  }

  // The member's side.
  void receive(SnapshotTransfer piece);

  // Drops the transfers whose other side has been silent for long.
  void expire(std::int64_t now_us);

 private:
  struct Sent {
    SnapshotTransfer whole;  // without the state, if one piece was enough
    std::int64_t until_us = 0;
  };
  struct Received {
    std::vector<SnapshotTransfer> pieces;
    std::int64_t until_us = 0;
  };
  void send_later(Replica& replica, NodeId to);
  void send_piece(const Replica& replica, const SnapshotTransfer& whole, std::uint64_t at);
  void install(Replica& replica, const SnapshotTransfer& snapshot);
  void installed(const SnapshotTransfer& snapshot);
  static bool reaches(const Replica& replica, const LogStart& start);
  void answer(const SnapshotTransfer& snapshot, bool installed);

  ShardParts& shard_;
  std::map<std::pair<LogId, NodeId>, Sent> sent_snapshots_;  // by log and receiver
  std::unordered_map<LogId, Received> received_snapshots_;
  std::uint64_t last_snapshot_ = 0;  // number of the last offer
};

}  // namespace kontiki::multiraft
