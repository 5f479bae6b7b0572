// How far share groups are in their partitions, and where they begin anew: asked of the partitions' leaders,
// wherever they are.
#pragma once

#include "broker/cluster/peer_call.h"
#include "kafka/error.h"
#include "model/ids.h"

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace kontiki::broker {

struct ShareOffset {
  LogId partition = {};
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  Offset start = kNoOffset;  // kNoOffset: the group has not begun there
  std::int64_t lag = -1;
  std::int32_t leader_epoch = 0;
  static void fields(auto& io, auto& self) {
    io(self.partition, self.error, self.start, self.lag, self.leader_epoch);
  }
  friend bool operator==(const ShareOffset&, const ShareOffset&) = default;
};

struct ShareOffsetsCall {
  static constexpr PeerCall kKind = PeerCall::kShareOffsets;
  using Answer = std::vector<ShareOffset>;
  enum class Kind : std::uint8_t {  // never renumber
    kDescribe = 1,
    kBegin = 2,   // anew, at the partition's `start`
    kForget = 3,  // the group has never read there
    // `lag` has the ms since a subscription's last take, and NON_EMPTY_GROUP tells of locks.
    kIdle = 4,
  };
  struct Partition {
    LogId partition;
    Offset start = kNoOffset;
    static void fields(auto& io, auto& self) { io(self.partition, self.start); }
    friend bool operator==(const Partition&, const Partition&) = default;
  };
  Kind kind = Kind::kDescribe;
  std::string group;
  std::vector<Partition> partitions;  // none: all in which the group has begun
  static void fields(auto& io, auto& self) { io(self.kind, self.group, self.partitions); }
  bool is_valid() const { return kind >= Kind::kDescribe && kind <= Kind::kIdle; }
  friend bool operator==(const ShareOffsetsCall&, const ShareOffsetsCall&) = default;
};

using ShareOffsetsDone = std::move_only_function<void(std::vector<ShareOffset>)>;

// `done` on the same shard, in any order; a partition whose leader cannot be reached has an error.
void ask_share_offsets(ShardContext& home, const ShareOffsetsCall& call, ShareOffsetsDone done);
// The same of what this broker leads.
void serve(ShardContext& home, const ShareOffsetsCall& call, CallDone<ShareOffsetsCall> done);

}  // namespace kontiki::broker
