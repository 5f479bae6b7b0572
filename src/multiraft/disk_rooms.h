// DiskRooms: holds back records while disks are nearly full. A leader sends no records to a broker without room,
// and proposes none unless a majority has room. Other kinds of entries, and logs without records, go on.
// One of the ShardParts.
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
  bool takes_messages(const Replica& replica, NodeId member) const;
  static void drop_messages(raft::AppendRequest& request, std::vector<Entry>& entries);
  // On a follower.
  bool finds_no_room(const Replica& replica, RaftMessage& received) const;
  // On the leader: see Replica::finds_room().
  bool finds_room(Replica& replica);

 private:
  ShardParts& shard_;
  std::map<NodeId, DiskRoom> room_;  // only brokers that have too little
};

}  // namespace kontiki::multiraft
