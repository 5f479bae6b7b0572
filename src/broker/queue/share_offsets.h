// How far share groups are in their partitions, and where they begin anew: asked of the partitions' leaders,
// wherever they are.
#pragma once

#include "base/bytes_io.h"
#include "kafka/error.h"
#include "model/ids.h"

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace kontiki::broker {

class ShardContext;

struct ShareOffset {
  LogId partition = {};
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  Offset start = kNoOffset;  // kNoOffset: the group has not begun there
  std::int64_t lag = -1;
  std::int32_t leader_epoch = 0;
  friend bool operator==(const ShareOffset&, const ShareOffset&) = default;
};

struct ShareOffsetsCall {
  enum class Kind : std::uint8_t {  // never renumber
    kDescribe = 1,
    kBegin = 2,   // anew, at the partition's `start`
    kForget = 3,  // the group has never read there
  };
  struct Partition {
    LogId partition;
    Offset start = kNoOffset;
    friend bool operator==(const Partition&, const Partition&) = default;
  };
  Kind kind = Kind::kDescribe;
  std::string group;
  std::vector<Partition> partitions;  // none: all in which the group has begun
  friend bool operator==(const ShareOffsetsCall&, const ShareOffsetsCall&) = default;
};

using ShareOffsetsDone = std::move_only_function<void(std::vector<ShareOffset>)>;

// `done` on the same shard, in any order; a partition whose leader cannot be reached has an error.
void ask_share_offsets(ShardContext& home, const ShareOffsetsCall& call, ShareOffsetsDone done);
// The same of what this broker leads.
void share_offsets_here(ShardContext& home, const ShareOffsetsCall& call, ShareOffsetsDone done);

// As brokers ask each other: docs/format/peer.md.
void write(ByteWriter& out, const ShareOffsetsCall& call);
bool read(ByteReader& in, ShareOffsetsCall& call);
void write(ByteWriter& out, const std::vector<ShareOffset>& offsets);
bool read(ByteReader& in, std::vector<ShareOffset>& offsets);

}  // namespace kontiki::broker
