// Backlog: the records of a partition that follow a consumer group's committed offset. The coordinator knows the offset
// and the partition's leader knows the records, so the coordinator's broker asks the leader. Used on shard 0.
#pragma once

#include "broker/cluster/peer_call.h"
#include "model/ids.h"

#include <cstdint>
#include <functional>
#include <vector>

namespace kontiki::broker {

struct Backlog {
  static constexpr std::int64_t kUnknown = -1;
  // The question.
  std::uint32_t tag = 0;  // the caller's; comes back unchanged
  LogId partition = {};
  Offset offset = {};
  // The answer.
  std::int64_t messages = kUnknown;  // offsets from the first unread record to the high watermark
  std::int64_t age_ms = kUnknown;    // of that record; 0 if there is none
  static void fields(auto& io, auto& self) {
    io(self.tag, self.partition, self.offset, self.messages, self.age_ms);
  }
};

using BacklogsDone = std::move_only_function<void(std::vector<Backlog>)>;

// Asks the leaders. `done` gets all of them back, in any order. An answer stays unknown if its leader does not give it.
void find_backlogs(ShardContext& home, const std::vector<Backlog>& backlogs, BacklogsDone done);

// The same for the partitions that one broker leads. Ages that are not read within a second stay unknown.
struct BacklogsCall {
  static constexpr PeerCall kKind = PeerCall::kBacklogs;
  using Answer = std::vector<Backlog>;
  std::vector<Backlog> backlogs = {};
  static void fields(auto& io, auto& self) { io(self.backlogs); }
};
void serve(ShardContext& home, const BacklogsCall& call, CallDone<BacklogsCall> done);

}  // namespace kontiki::broker
