#include "broker/cluster/follower_calls.h"

#include "broker/replicas/partition_host.h"

namespace kontiki::broker {

void serve(ShardContext& at, const FollowerOfferCall& call, CallDone<FollowerOfferCall> done) {
  PartitionHost* host = at.host(call.partition);
  if (host == nullptr || !host->reader().can_serve_as_follower()) return done(FollowerOffer{});
  constexpr std::int64_t kOfferUsedUs = 1'000'000;  // the leader keeps it half as long
  at.rack_consumers().stay_until(at.clock().monotonic_us() + kOfferUsedUs);
  done(FollowerOffer{.first = host->partition_log().local_start(), .last = host->replica()->next_offset()});
}

void serve(ShardContext& at, const SendCommitsCall& call, CallDone<SendCommitsCall> done) {
  const PartitionHost* host = at.host(call.partition);
  if (host == nullptr || !host->leads() || !host->replica()->send_commits(call.follower, call.until))
    return done(unexpected(CallStatus::kNotLeader));
  done({});
}

}  // namespace kontiki::broker
