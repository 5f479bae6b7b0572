#include "broker/queue/moves/moved_batches.h"

#include "broker/replicas/partition_host.h"

#include <utility>

namespace kontiki::broker {

void serve(ShardContext& at, const MovedBatchCall& call, CallDone<MovedBatchCall> done) {
  PartitionHost* target = at.host(call.partition);
  if (target == nullptr) return done(MoveAnswer{.error = kafka::ErrorCode::kNotLeaderOrFollower});
  target->take_moved(call.batch, std::move(done));
}

void send_moved(ShardContext& home, LogId target, Slice batch, MoveDone done) {
  // A large batch gets the time that a link of 1 MB/s takes.
  const std::int64_t timeout_us = kPeerCallTimeoutUs + static_cast<std::int64_t>(batch.size());
  auto answered = [done = std::move(done)](const CallResult<MovedBatchCall>& answer) mutable {
    done(answer.value_or(MoveAnswer{.error = kafka::ErrorCode::kRequestTimedOut}));
  };
  ask_leader(home, MovedBatchCall{target, std::move(batch)}, std::move(answered), timeout_us);
}

}  // namespace kontiki::broker
