// The first answers of a new cluster name all its brokers and all their features.
#include "broker/cluster/level_keeper.h"
#include "kafka/messages/api_versions.h"
#include "kafka/messages/metadata.h"
#include "world.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <set>

namespace kontiki::broker {
namespace {

// Looks at every shard of each broker in the moment in which that broker becomes ready.
void expect_when_ready(World& world, std::uint32_t level, std::size_t brokers) {
  std::set<std::size_t> seen;
  EXPECT_TRUE(world.wait([&] {
    for (std::size_t i = 0; i < world.size(); ++i) {
      if (world.runs(i) && (!world.broker(i).ready() || seen.contains(i))) continue;
      seen.insert(i);
      for (std::size_t shard = 0; world.runs(i) && shard < world.broker(i).shard_count(); ++shard) {
        EXPECT_EQ(world.broker(i).shard(shard).cluster().level(), level) << "broker " << i;
        EXPECT_EQ(world.broker(i).shard(shard).cluster().nodes().size(), brokers) << "broker " << i;
      }
    }
    return seen.size() == world.size();
  }));
}

// Runs until the founding is agreed, and returns a seed that does not lead and has not registered.
std::size_t founder_before_registration(World& world) {
  std::size_t leader = 0;
  EXPECT_TRUE(world.wait([&] {
    leader = (leader + 1) % world.size();
    return world.broker(leader).controller().replica().is_leader();
  }));
  const std::size_t other = other_than(leader);
  EXPECT_EQ(world.broker(leader).shard(0).cluster().node(World::node_id(other)), nullptr);
  return other;
}

TEST(NewCluster, HasAllBrokersAndFeaturesWhenABrokerIsReady) {
  for (const std::size_t nodes : {1, 3})
    for (std::uint64_t seed = 1; seed <= 3; ++seed) {
      World world({.nodes = nodes, .shards = 2, .seed = seed});
      expect_when_ready(world, metadata::kLevelMax, nodes);
    }
}

TEST(NewCluster, WaitsForBrokersThatJoinItsOnlySeedAtOnce) {
  World world({.nodes = 3, .seeds = 1});
  expect_when_ready(world, metadata::kLevelMax, 3);
}

TEST(NewCluster, AnswersAnEarlyClientWithAllBrokersAndFeatures) {
  for (std::size_t i = 0; i < 3; ++i) {
    World world(kThree);
    TestClient client = world.client(i);
    ASSERT_FALSE(world.broker(i).ready());
    const auto versions = client.call(kafka::ApiVersionsRequest{"test", "1"}, 3);
    EXPECT_EQ(versions.finalized_features_epoch, metadata::kLevelMax);
    const auto cluster = client.call(kafka::MetadataRequest{}, 12);
    EXPECT_TRUE(cluster.cluster_id.has_value());
    EXPECT_EQ(cluster.brokers.size(), 3u);
  }
}

TEST(NewCluster, WaitsForAFounderThatRegistersLate) {
  World world(kThree);
  const std::size_t late = founder_before_registration(world);
  world.crash(late);
  world.sim().run_for(LevelKeeper::kFounderWaitUs / 2);
  EXPECT_FALSE(world.broker(other_than(late)).ready());
  world.start(late);
  expect_when_ready(world, metadata::kLevelMax, 3);
}

TEST(NewCluster, BeginsWithAllFeaturesWithoutAFounderThatNeverRegisters) {
  World world(kThree);
  world.crash(founder_before_registration(world));
  expect_when_ready(world, metadata::kLevelMax, 2);
}

// That founder may return with the release before.
TEST(NewCluster, BeginsAtTheLowestLevelWithoutAFounderThatHasRegistered) {
  World world(kThree);
  std::size_t leader = 0;
  ASSERT_TRUE(world.wait([&] {
    leader = (leader + 1) % world.size();
    auto& at = world.broker(leader);
    return at.controller().replica().is_leader() && at.shard(0).cluster().nodes().size() == 3;
  }));
  world.crash(other_than(leader));
  expect_when_ready(world, metadata::kLevelMin, 3);
}

TEST(NewCluster, BeginsAtOnceAtTheLevelOfItsOldestBroker) {
  for (const std::size_t old_brokers : {1, 2, 3}) {
    World world({.nodes = 3, .old_brokers = old_brokers});
    EXPECT_TRUE(world.wait([&] { return world.broker(2).ready(); }, LevelKeeper::kFounderWaitUs / 2));
    EXPECT_EQ(world.broker(2).shard(0).cluster().level(), metadata::kLevelMin);
    expect_when_ready(world, metadata::kLevelMin, 3);
  }
}

TEST(NewCluster, OfASeedThatLostItsDataKnowsOfTheFormerOneWhileThatRuns) {
  World world({.nodes = 3, .seeds = 1});
  ASSERT_TRUE(world.wait_ready());
  const Uuid former = world.broker(0).shard(0).cluster().cluster_id();
  world.sim().run_for(5 * kSecond);
  world.crash(0);
  world.node(0).disk().wipe();
  world.cut_off(0);
  world.start(0);
  ASSERT_TRUE(world.wait_ready());
  const multiraft::Founding& founding = world.broker(0).node().founding();
  EXPECT_TRUE(founding.former_cluster().is_zero());
  for (const std::size_t i : {1, 2}) {
    world.sim().network().heal(World::name(0), World::name(i));
    world.sim().network().heal(World::name(i), World::name(0));
  }
  ASSERT_TRUE(world.wait([&] { return founding.former_cluster() == former; }));
  EXPECT_FALSE(world.wait([&] { return founding.former_cluster() != former; }));
  world.crash(1);
  world.crash(2);
  EXPECT_TRUE(world.wait([&] { return founding.former_cluster().is_zero(); }));
}

}  // namespace
}  // namespace kontiki::broker
