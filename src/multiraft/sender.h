// Sender: fills the messages of raft cores with entries and passes them to the transport.
// Another thread loads the entries that only the disk has. One of the ShardParts.
#pragma once

#include "base/queue.h"
#include "multiraft/catch_up_window.h"
#include "multiraft/log_reader.h"

#include <map>
#include <memory>
#include <vector>

namespace kontiki::multiraft {

class Sender {
 public:
  explicit Sender(ShardParts& shard) : shard_(shard), reader_(shard) {}

  // Drops the message if the link to its receiver is down.
  void send(Replica& replica, raft::Message message);
  // All entries that the replica proposes until the next turn share their messages.
  void send_proposed_later(Replica& replica);
  void count_proposed(std::size_t bytes) { proposed_bytes_ += bytes; }
  // Both run once a turn.
  void send_proposed();
  void feed_peers();

 private:
  CatchUpWindow::Now now() const;
  CatchUpWindow* window_for(const Replica& replica, NodeId to, const raft::AppendRequest& request);
  bool is_admitted(const Replica& replica, CatchUpWindow& window, Index first) const;
  void move_window(NodeId to, CatchUpWindow& window);
  bool fill(Replica& replica, NodeId to, raft::AppendRequest& request, std::vector<Entry>& entries);
  void load(Replica& replica, storage::Piece piece);
  void load_ended(LogId id);
  void feed_later(Replica& replica);

  ShardParts& shard_;
  LogReader reader_;
  std::vector<LogId> proposed_;              // replicas with entries that wait for the turn
  Queue<LogId> unfed_;                       // replicas whose peers wait for entries from segments
  Queue<LogId> unloaded_;                    // replicas that wait until a load may begin
  std::size_t loads_ = 0;                    // under way
  std::map<NodeId, CatchUpWindow> windows_;  // of the members that catch up
  std::uint64_t proposed_bytes_ = 0;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>();  // a load may end after the shard
};

}  // namespace kontiki::multiraft
