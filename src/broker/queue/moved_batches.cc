// ClusterShard: the way of a moved batch from the leader of its source to the leader of its target.

#include "broker/cluster/cluster_shard.h"
#include "broker/cluster/peer_calls.h"
#include "broker/replicas/partition_host.h"

#include <utility>

namespace kontiki::broker {
namespace {

// For shard `at`: runs `done` on shard `home`.
MoveDone answer_on(ClusterShard& at, std::size_t home, MoveDone done) {
  return [&at, home, done = std::move(done)](MoveAnswer answer) mutable {
    at.post_to_shard(home, [answer, done = std::move(done)](ClusterShard&) mutable { done(answer); });
  };
}

}  // namespace

void ClusterShard::send_moved(LogId target, Slice batch, MoveDone done) {
  const NodeId leader = other_leader_of(target).node;
  if (leader == kNoNode) return take_moved(target, std::move(batch), std::move(done));
  to_shard(0, [home = number_, leader, target, batch = std::move(batch),
               done = std::move(done)](ClusterShard& at) mutable {
    tell_moved(at.broker(), leader, target, batch, answer_on(at, home, std::move(done)));
  });
}

void ClusterShard::take_moved(LogId target, Slice batch, MoveDone done) {
  post_to_shard(shard_of(target), [home = number_, target, batch = std::move(batch),
                                   done = std::move(done)](ClusterShard& at) mutable {
    MoveDone answer = answer_on(at, home, std::move(done));
    PartitionHost* partition = at.host(target);
    if (partition == nullptr) return answer({.error = kafka::ErrorCode::kNotLeaderOrFollower});
    partition->take_moved(batch, std::move(answer));
  });
}

}  // namespace kontiki::broker
