#include "broker/queue/moved_batches.h"

#include "broker/cluster/peer_calls.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"

#include <utility>

namespace kontiki::broker {
namespace {

// For shard `at`: runs `done` on shard `home`.
MoveDone answer_on(ShardContext& at, std::size_t home, MoveDone done) {
  return [&at, home, done = std::move(done)](MoveAnswer answer) mutable {
    at.post_to_shard(home, [answer, done = std::move(done)](ShardContext&) mutable { done(answer); });
  };
}

}  // namespace

void send_moved(ShardContext& home, LogId target, Slice batch, MoveDone done) {
  const NodeId leader = home.other_leader_of(target).node;
  if (leader == kNoNode) return take_moved(home, target, std::move(batch), std::move(done));
  home.to_shard(0, [from = home.number(), leader, target, batch = std::move(batch),
                    done = std::move(done)](ShardContext& at) mutable {
    tell_moved(at.broker(), leader, target, batch, answer_on(at, from, std::move(done)));
  });
}

void take_moved(ShardContext& home, LogId target, Slice batch, MoveDone done) {
  home.post_to_shard(home.shard_of(target), [from = home.number(), target, batch = std::move(batch),
                                             done = std::move(done)](ShardContext& at) mutable {
    MoveDone answer = answer_on(at, from, std::move(done));
    PartitionHost* partition = at.host(target);
    if (partition == nullptr) return answer({.error = kafka::ErrorCode::kNotLeaderOrFollower});
    partition->take_moved(batch, std::move(answer));
  });
}

}  // namespace kontiki::broker
