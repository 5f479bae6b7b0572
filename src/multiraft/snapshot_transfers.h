// SnapshotTransfers: sends snapshots in pieces to members that are behind the start of the log, and installs
// the snapshots that arrive. One of the ShardParts.
#pragma once

#include "multiraft/peers/frame.h"
#include "multiraft/replica.h"

#include <cstdint>
#include <map>
#include <memory>
#include <unordered_map>
#include <vector>

namespace kontiki::multiraft {

class SnapshotTransfers {
 public:
  explicit SnapshotTransfers(ShardParts& shard) : shard_(shard) {}

  // The leader's side.
  void send(Replica& replica, NodeId to);
  void piece_wanted(const SnapshotWanted& wanted);
  void held_wanted(const HeldWanted& wanted, int loads = 0);
  void answered(const SnapshotDone& done);
  void cancel(LogId id, NodeId to) { sent_snapshots_.erase({id, to}); }
  void cancel_all(NodeId to) {
    std::erase_if(sent_snapshots_, [to](const auto& sent) { return sent.first.second == to; });
  }

  // The member's side.
  void receive(SnapshotTransfer piece);
  void receive_held(const HeldEntries& held);

  // Drops the transfers whose other side has been silent for long.
  void expire(std::int64_t now_us);

 private:
  static constexpr std::int64_t kPiecesUs =
      10'000'000;  // for the next piece, or for the member that wants it

  struct Sent {
    SnapshotTransfer whole;  // without the state, if one piece was enough
    std::int64_t until_us = 0;
  };
  struct Received {
    std::vector<SnapshotTransfer> pieces;
    std::int64_t until_us = 0;
  };
  // A snapshot whose state is saved, and whose held entries are on their way.
  struct Fetch {
    SnapshotTransfer offer;  // without the state
    bool is_paused = false;  // no question is open, so the next upkeep tries again
  };
  // snapshot_transfers_held.cc
  bool begin_fetch(Replica& replica, const SnapshotTransfer& snapshot);
  Replica* fetching_replica(LogId id);
  void fetch_next(LogId id);
  void resume_fetches();

  void send_later(Replica& replica, NodeId to);
  void send_piece(const Replica& replica, const SnapshotTransfer& whole, std::uint64_t at);
  bool may_have_deleted_keys(const Replica& replica, const SnapshotTransfer& offer) const;
  void install(Replica& replica, const SnapshotTransfer& snapshot);
  void installed(const SnapshotTransfer& snapshot);
  static bool reaches(const Replica& replica, const LogStart& start);
  void answer(const SnapshotTransfer& snapshot, bool installed);

  ShardParts& shard_;
  std::map<std::pair<LogId, NodeId>, Sent> sent_snapshots_;  // by log and receiver
  std::unordered_map<LogId, Received> received_snapshots_;
  std::map<LogId, Fetch> fetches_;
  // These replicas took a snapshot while they were empty, so none of their files is old. The value is their member_since.
  std::map<LogId, std::uint64_t> began_empty_;
  std::uint64_t last_snapshot_ = 0;  // number of the last offer
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace kontiki::multiraft
