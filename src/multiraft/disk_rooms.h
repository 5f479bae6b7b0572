// DiskRooms: holds back records while disks are nearly full. A leader proposes no records of producers unless a
// majority has enough room, and sends none to a broker that is down to its reserve. Other kinds of entries, and
// logs without records, go on. One of the ShardParts.
#pragma once

#include "multiraft/disk_room.h"
#include "multiraft/peers/frame.h"
#include "multiraft/replica.h"

#include <functional>
#include <limits>
#include <map>
#include <utility>
#include <vector>

namespace kontiki::multiraft {

class DiskRooms {
 public:
  explicit DiskRooms(ShardParts& shard) : shard_(shard) {}

  void set(NodeId broker, DiskRoom room);
  DiskRoom room_of(NodeId member) const;
  // Whether the member takes the records in the entries of this request.
  bool takes_messages(const Replica& replica, NodeId member, const raft::AppendRequest& request) const;
  static void drop_messages(raft::AppendRequest& request, std::vector<Entry>& entries);
  // On a follower.
  bool finds_no_room(const Replica& replica, RaftMessage& received) const;
  // On the leader: see Replica::finds_room().
  bool finds_room(Replica& replica, DiskRoom least);
  bool is_any_short(const Replica& replica) const;  // a voter has less than enough

  // `grown` runs after each flush that has filled an eighth of a write-ahead log since the last time.
  void on_growth(std::function<void()> grown) { grown_ = std::move(grown); }
  // A follower that catches up takes no further records while so many bytes of this shard wait for the disk.
  void set_unflushed_max(std::uint64_t bytes) { unflushed_bytes_max_ = bytes; }
  void count_appended(std::size_t bytes) { staged_bytes_ += bytes; }
  void flush_begins() { flushing_bytes_ += std::exchange(staged_bytes_, 0); }
  void flushed();

  // A broker has become unable to write, so majorities may now need the brokers that were held back.
  void serve_held_brokers();
  // On the leader, after its log was cut. A held follower cannot see that its records are finished. If it is
  // behind the new start, it gets a snapshot, which frees its copy of the log.
  void log_start_moved(Replica& replica);

 private:
  bool has_room(const Replica& replica, NodeId member, DiskRoom least) const;
  bool has_majority(const Replica& replica, DiskRoom least) const;
  void serve_anew(NodeId broker);

  ShardParts& shard_;
  std::map<NodeId, DiskRoom> room_;  // only brokers that have too little
  std::function<void()> grown_;
  std::uint64_t unflushed_bytes_max_ = std::numeric_limits<std::uint64_t>::max();
  std::size_t staged_bytes_ = 0;
  std::size_t flushing_bytes_ = 0;
  std::size_t flushed_bytes_ = 0;  // since grown_ ran
};

}  // namespace kontiki::multiraft
