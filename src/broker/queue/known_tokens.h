// KnownTokensCall: asks the leader of a queue's partition which tokens it has. A gateway
// sends it after the queue has got more partitions or another partitioner. See docs/design/jobs.md.
#pragma once

#include "broker/cluster/peer_call.h"
#include "partition/unique_ids.h"

#include <cstdint>
#include <vector>

namespace kontiki::broker {

template <>
struct FieldsOf<partition::IdHash> {
  static void fields(auto& io, auto& self) { io(self.first, self.second); }
};

struct KnownTokensCall {
  static constexpr PeerCall kKind = PeerCall::kKnownTokens;
  struct Answer {
    std::int64_t age_ms = 0;                // the partition has existed for at least so long
    std::vector<std::uint32_t> known = {};  // places in `tokens`
    static void fields(auto& io, auto& self) { io(self.age_ms, self.known); }
  };
  LogId partition = {};
  // The leader answers only if its Topic::routing() has reached this. From then on it stores no job with an older one.
  std::uint32_t routing = 0;
  std::vector<partition::IdHash> tokens = {};
  static void fields(auto& io, auto& self) { io(self.partition, self.routing, self.tokens); }
};
void serve(ShardContext& at, KnownTokensCall call, CallDone<KnownTokensCall> done);

}  // namespace kontiki::broker
