// The calls by which retention moves a partition's start. A replica that would drop
// records asks the voters for their limits. It then asks the leader to expire what a majority would.
// See docs/design/storage.md.
#pragma once

#include "broker/cluster/peer_call.h"

#include <cstdint>
#include <functional>

namespace kontiki::broker {

template <>
struct FieldsOf<multiraft::ExpiryLimits> {
  static void fields(auto& io, auto& self) {
    io(self.expired_before_ms, self.finished_before_ms, self.bytes, self.keep_from);
  }
};

struct ExpiryLimitsCall {
  static constexpr PeerCall kKind = PeerCall::kExpiryLimits;
  static constexpr bool kIsForAnyShard = true;
  using Answer = multiraft::ExpiryLimits;
  LogId partition = {};
  // The caller's replica has this size.
  std::uint64_t bytes = 0;
  static void fields(auto& io, auto& self) { io(self.partition, self.bytes); }
};
void serve(ShardContext& at, const ExpiryLimitsCall& call, CallDone<ExpiryLimitsCall> done);

struct ExpireCall {
  static constexpr PeerCall kKind = PeerCall::kExpire;
  static constexpr bool kIsForAnyShard = true;
  struct Answer {
    // This start is committed.
    Offset start{0};
    // The leader has appended the command, but has not committed it in time. Its committed records end here. Otherwise it is 0.
    Offset stuck_behind{0};
    static void fields(auto& io, auto& self) { io(self.start, self.stuck_behind); }
  };
  LogId partition = {};
  Offset below{0};
  static void fields(auto& io, auto& self) { io(self.partition, self.below); }
};
void serve(ShardContext& at, const ExpireCall& call, CallDone<ExpireCall> done);

// `done` runs once, and at once only if the replica is damaged. Its limits let nothing go if no majority has answered, if the replica has gone, or
// if this broker may have missed a change of the settings.
using MajorityLimitsDone = std::function<void(const multiraft::ExpiryLimits&)>;
void ask_majority_limits(PartitionHost& host, MajorityLimitsDone done);

// Returns the records that the replica would drop within a majority's limits.
using ExpiryChoice = std::function<storage::Expired(PartitionHost&, const multiraft::ExpiryLimits&)>;
// Does nothing while the replica's SharedStart allows no poll, so the caller repeats it while records should go.
// `choose` runs in a later task, unless the replica has gone.
void expire_by_majority(PartitionHost& host, ExpiryChoice choose);

}  // namespace kontiki::broker
