#include "broker/cluster/placement/hand_over_call.h"

#include "broker/replicas/replicas.h"

namespace kontiki::broker {

void serve(ShardContext& at, HandOverCall call, CallDone<HandOverCall> done) {
  at.to_shard(at.shard_of(call.log_id), [call](ShardContext& there) {
    ReplicaHost* host = there.replicas().replica(call.log_id);
    if (host != nullptr && host->leads()) host->replica()->transfer_leader(call.to);
  });
  done({});
}

}  // namespace kontiki::broker
