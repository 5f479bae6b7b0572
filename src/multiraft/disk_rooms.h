// DiskRooms: holds back records while disks are nearly full. A leader proposes no records of producers unless a
// majority has enough room, and sends none to a broker that is down to its reserve. Other kinds of entries, and
// logs without records, go on. One of the ShardParts.
#pragma once

#include "multiraft/disk_room.h"
#include "multiraft/frame.h"
#include "multiraft/replica.h"

#include <map>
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
};

}  // namespace kontiki::multiraft
