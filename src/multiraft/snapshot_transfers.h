// SnapshotTransfers: sends snapshots in pieces to members that are behind the start of the log, and installs
// the snapshots that arrive. One of the ShardParts.
#pragma once

#include "multiraft/frame.h"
#include "multiraft/group.h"

#include <cstdint>
#include <map>
#include <unordered_map>
#include <vector>

namespace kontiki::multiraft {

class SnapshotTransfers {
 public:
  explicit SnapshotTransfers(ShardParts& shard) : shard_(shard) {}

  // The leader's side.
  void send(Group& group, NodeId to);
  void piece_wanted(const SnapshotWanted& wanted);
  void answered(const SnapshotDone& done);
  void cancel(GroupId id, NodeId to) { sent_snapshots_.erase({id, to}); }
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
  void send_later(Group& group, NodeId to);
  void send_piece(const Group& group, const SnapshotTransfer& whole, std::uint64_t at);
  void install(Group& group, const SnapshotTransfer& snapshot);
  void installed(const SnapshotTransfer& snapshot);
  static bool reaches(const Group& group, const LogStart& start);
  void answer(const SnapshotTransfer& snapshot, bool installed);

  ShardParts& shard_;
  std::map<std::pair<GroupId, NodeId>, Sent> sent_snapshots_;  // by log and receiver
  std::unordered_map<GroupId, Received> received_snapshots_;
  std::uint64_t last_snapshot_ = 0;  // number of the last offer
};

}  // namespace kontiki::multiraft
