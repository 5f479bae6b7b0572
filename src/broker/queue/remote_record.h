// Reading chosen records of any partition, at its leader. For dead letters that only point to their records.
#pragma once

#include "base/slice.h"
#include "broker/cluster/peer_call.h"
#include "kafka/error.h"
#include "model/ids.h"

#include <cstddef>
#include <functional>
#include <vector>

namespace kontiki::broker {

inline constexpr std::size_t kRemoteRecordsMax = 1024;  // offsets in one call

// The records at the first offsets that were asked for, each as a batch of its own: about 1 MiB at most, and at least
// one unless there is an error. A batch is empty if the log has no committed record at that offset.
using RecordDone = std::move_only_function<void(kafka::ErrorCode, std::vector<Slice>)>;

// `offsets` rise, and there is at least one. `done` runs once on the same shard, in a task of its own.
void read_records_anywhere(ShardContext& home, LogId partition, std::vector<Offset> offsets, RecordDone done);

struct ReadRecordsCall {
  static constexpr PeerCall kKind = PeerCall::kReadRecord;
  struct Answer {
    kafka::ErrorCode error = kafka::ErrorCode::kNone;
    std::vector<Slice> batches = {};  // as for RecordDone; an error comes with one that is empty
    static void fields(auto& io, auto& self) {
      io(self.error);
      io.rest(self.batches);
    }
    bool is_valid() const;
  };
  LogId partition = {};
  std::vector<Offset> offsets = {};
  static void fields(auto& io, auto& self) {
    io(self.partition);
    io.rest(self.offsets);
  }
  bool is_valid() const;
};
void serve(ShardContext& at, ReadRecordsCall call, CallDone<ReadRecordsCall> done);

}  // namespace kontiki::broker
