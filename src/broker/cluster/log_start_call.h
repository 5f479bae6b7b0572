// LogStartCall: asks a partition's leader for its earliest offset. A group's coordinator
// keeps an unused offset until that has passed it. See docs/design/groups.md.
#pragma once

#include "broker/cluster/peer_call.h"

#include <functional>
#include <map>
#include <set>

namespace kontiki::broker {

struct LogStartCall {
  static constexpr PeerCall kKind = PeerCall::kLogStart;
  struct Answer {
    Offset start{0};
    static void fields(auto& io, auto& self) { io(self.start); }
  };
  LogId partition = {};
  static void fields(auto& io, auto& self) { io(self.partition); }
};
void serve(ShardContext& at, const LogStartCall& call, CallDone<LogStartCall> done);

using LogStarts = std::map<TopicPartition, Offset>;
// See ShardContext::ask_log_starts().
void ask_leaders_for_starts(ShardContext& home, const std::set<TopicPartition>& partitions,
                            std::function<void(const LogStarts&)> done);

}  // namespace kontiki::broker
