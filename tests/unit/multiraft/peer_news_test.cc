// A replica hears what became of its peers before any later event, also while many replicas wait for that news.
#include "multiraft/shard_parts.h"
#include "world.h"

#include <gtest/gtest.h>

namespace kontiki::multiraft::test {
namespace {

TEST(PeerNews, AReplicaThatWaitsForTheNewsGetsThemBeforeItsNextEvent) {
  World world(32, {7, 11, 42}, 1);
  world.base_options.replicas_at_once = 1;
  std::vector<LogId> logs;
  for (std::uint64_t id = 1; id <= 10; ++id) logs.emplace_back(id);
  world.start_all(logs);
  for (const LogId log_id : world.log_ids) world.wait_for_leader(log_id);
  world.simulation.run_for(500'000);
  std::size_t followers = 0;
  for (const int id : world.ids()) {
    ShardParts& shard = world.host(id).node->shard(0).parts();
    for (const Peer& peer : shard.peers.all()) shard.links.set_alive(peer.slot, false);
    for (const auto& [log_id, replica] : world.host(id).replicas) {
      if (replica->is_leader()) continue;
      ++followers;
      shard.loop.step(*replica, raft::Resume{});
      EXPECT_EQ(replica->leader(), kNoNode) << "log " << log_id.value << " at node " << id;
    }
  }
  EXPECT_GE(followers, 20U);
}

}  // namespace
}  // namespace kontiki::multiraft::test
