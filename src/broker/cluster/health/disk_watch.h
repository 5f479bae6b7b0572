// DiskWatch: looks how much room the disk of the data folder has, and tells this broker's shards and the other
// brokers what it takes by that (multiraft/disk_room.h). The last part of the disk is for what the log needs to
// move, to be saved and so to be shortened, and for everything that is no message.
//
// Owned by the Broker, used on shard 0.
#pragma once

#include "broker/cluster/peer_call.h"
#include "broker/shard/deadlines.h"
#include "env/disk.h"
#include "model/ids.h"
#include "multiraft/disk_room.h"
#include "multiraft/options.h"

#include <cstddef>
#include <cstdint>
#include <map>

namespace kontiki::broker {

class ClusterNode;

// Of free bytes: with less there is kLittle, kReserve or kNone.
struct DiskFloors {
  std::uint64_t little_bytes = 0;
  std::uint64_t reserve_bytes = 0;  // Invariant: <= little_bytes

  std::uint64_t none_bytes() const { return reserve_bytes / 2; }
  static DiskFloors of(std::uint64_t disk_bytes, std::size_t shards, const multiraft::NodeOptions& options);
  // `before`: there has to be an eighth more for more to be taken again.
  multiraft::DiskRoom room(std::uint64_t free_bytes, multiraft::DiskRoom before) const;
};

// On a small disk the write-ahead logs of all shards have a quarter of it, and a segment a twentieth.
void fit_logs(multiraft::NodeOptions& options, std::size_t shards, std::uint64_t disk_bytes);

class DiskWatch {
 public:
  explicit DiskWatch(ClusterNode& broker) : broker_(broker) {}

  void begin();
  void stop();
  // What another broker says of its disk. It counts for a few seconds.
  void told(NodeId node, multiraft::DiskRoom room);

  multiraft::DiskRoom room() const { return room_; }
  // Of another broker, as it has told it.
  multiraft::DiskRoom room_of(NodeId node) const {
    const auto at = others_.find(node);
    return at == others_.end() ? multiraft::DiskRoom::kEnough : at->second.room;
  }
  const DiskFloors& floors() const { return floors_; }
  const env::DiskSpace& space() const { return space_; }  // at the last look

 private:
  struct Told {
    multiraft::DiskRoom room;
    std::int64_t until_us = 0;
  };
  void look();
  // A log on this broker finds no room, whatever the file system says: there are quotas, too.
  void log_waits();
  void change(multiraft::DiskRoom room, std::uint64_t free_bytes);
  void tell();
  void forget_others();

  ClusterNode& broker_;
  env::DiskSpace space_ = {};
  DiskFloors floors_;
  multiraft::DiskRoom room_ = multiraft::DiskRoom::kEnough;
  std::map<NodeId, Told> others_;  // Invariant: those that have not enough
  bool is_near_ = false;           // the upper floor, or below it
  std::int64_t logs_wait_until_us_ = 0;
  std::int64_t told_us_ = 0;
  std::int64_t warned_us_ = 0;
  Deadlines::Id next_ = Deadlines::Id::kNone;
};

// This call reports the room on the disk of broker `node`. A broker that misses it is told again.
struct TellRoomCall {
  static constexpr PeerCall kKind = PeerCall::kTellRoom;
  using Answer = NoFields;
  NodeId node = {};
  multiraft::DiskRoom room = {};
  static void fields(auto& io, auto& self) { io(self.node, self.room); }
  bool is_valid() const { return room <= multiraft::DiskRoom::kNone; }
};
void serve(ShardContext& at, TellRoomCall call, CallDone<TellRoomCall> done);

}  // namespace kontiki::broker
