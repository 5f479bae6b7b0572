// The shards of a node share one table of leaders.
#include "world.h"

#include <gtest/gtest.h>

namespace kontiki::multiraft::test {
namespace {

class SharedLeadersTest : public testing::Test {
 protected:
  static constexpr std::size_t kShards = 4;
  static constexpr LogId kOnShardOne{5};
  static constexpr std::int64_t kSettleUs = 500'000;

  World world{31, {7, 11, 42}, kShards};
};

TEST_F(SharedLeadersTest, OnlyTheShardOfALogIsToldOfItsLeader) {
  world.start_all({kOnShardOne});
  const int leader = world.wait_for_leader(kOnShardOne);
  world.simulation.run_for(kSettleUs);
  for (const auto& [id, host] : world.hosts) {
    EXPECT_EQ(host->leaders.size(), 1U) << "node " << id;
    EXPECT_EQ(host->leaders[1][kOnShardOne].leader, NodeId(leader));
    const Leadership* shared = host->node->shard(0).leaders().find(kOnShardOne);
    ASSERT_NE(shared, nullptr);
    EXPECT_EQ(*shared, host->leaders[1][kOnShardOne]);
    EXPECT_EQ(*shared, host->shared[kOnShardOne]);
    EXPECT_EQ(shared, host->node->shard(3).leaders().find(kOnShardOne));
  }
}

TEST_F(SharedLeadersTest, AllShardsForgetTheLeaderOfADeletedLog) {
  world.start_all({kOnShardOne});
  world.wait_for_leader(kOnShardOne);
  world.simulation.run_for(kSettleUs);
  for (const auto& [id, host] : world.hosts) {
    host->node->shard(1).forget_leader(kOnShardOne);
    world.leave(id, kOnShardOne);
  }
  world.simulation.run_for(kSettleUs);
  for (const auto& [id, host] : world.hosts)
    for (std::size_t shard = 0; shard < kShards; ++shard)
      EXPECT_EQ(host->node->shard(shard).leaders().find(kOnShardOne), nullptr) << id << ", shard " << shard;
}

}  // namespace
}  // namespace kontiki::multiraft::test
