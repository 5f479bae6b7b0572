// Gives a running replica the log that an earlier release has left behind. The brokers must have one shard.
#pragma once

#include "broker/replicas/partition_host.h"
#include "multiraft/shard_parts.h"
#include "unit/broker/world.h"

#include <cstddef>
#include <memory>
#include <string>

namespace kontiki::broker {

// Empties the replaced batches of partition 0, and leaves their entries in the raft log. The topic needs a long
// min.compaction.lag.ms, which keeps the broker's own compaction away.
inline void compact_in_place(World& world, std::size_t broker, const std::string& topic) {
  PartitionHost& host = *world.host(broker, topic, 0);
  storage::Store& store = *world.broker(broker).node().shard(0).parts().store;
  const std::int64_t now_ms = world.node(broker).clock().wall_ms();
  const auto is_done = std::make_shared<bool>(false);
  store.complete_segment(host.id());
  world.sim().run_for(kSecond);
  store.compact(host.id(), {}, now_ms, host.replica()->state.machine.compaction(now_ms),
                [is_done](const Result<void, storage::Error>& result) { *is_done = result.has_value(); });
  ASSERT_TRUE(world.wait([&] { return *is_done; }));
  ASSERT_FALSE(host.replica()->has_held());
}

// Applies a retention to this replica of partition 0 alone, without a command that moves the shared start.
inline void cut_alone(World& world, std::size_t broker, const std::string& topic,
                      const storage::Retention& retention) {
  multiraft::Replica& replica = *world.host(broker, topic, 0)->replica();
  multiraft::ShardParts& shard = world.broker(broker).node().shard(0).parts();
  ASSERT_TRUE(shard.upkeep.save_snapshot(replica));
  ASSERT_TRUE(world.wait([&] { return !replica.state.snapshot_under_way; }));
  shard.store->retain(replica.id(), retention, world.node(broker).clock().wall_ms(),
                      replica.state.snapshot_applied);
  shard.upkeep.start_moved(replica);
}

}  // namespace kontiki::broker
