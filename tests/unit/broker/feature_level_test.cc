// Every broker can name the brokers that hold the feature level back, and none serves below the lowest level.
#include "broker/cluster/level_keeper.h"
#include "kafka/messages/describe_cluster.h"
#include "metadata/levels.h"
#include "sim/cluster/process_exit.h"
#include "world.h"

#include <gmock/gmock.h>

namespace kontiki::broker {
namespace {

constexpr auto kLowest = static_cast<std::int32_t>(metadata::kLevelMin);

using LevelHolders = std::vector<kafka::DescribeClusterResponse::LevelHolder>;

kafka::DescribeClusterResponse level_at(World& world, std::size_t broker) {
  return world.client(broker).call(kafka::DescribeClusterRequest{.include_feature_level = true}, 0);
}

TEST(FeatureLevel, EveryBrokerNamesTheOneThatHoldsItBackUntilThatIsUpgraded) {
  World world({.nodes = 3, .seed = 1, .old_brokers = 1});
  world.sim().run_for(5 * kSecond);
  const std::int32_t old = World::node_id(0).value;
  for (std::size_t i = 0; i < 3; ++i) {
    EXPECT_EQ(level_at(world, i).feature_level, kLowest);
    EXPECT_EQ(level_at(world, i).level_holders, (LevelHolders{{old, kLowest}}));
  }

  world.crash(0);
  world.sim().run_for(5 * kSecond);
  for (std::size_t i = 1; i < 3; ++i) {
    EXPECT_EQ(level_at(world, i).feature_level, kLowest)
        << "a silent broker may come back with its old version";
    EXPECT_EQ(level_at(world, i).level_holders, (LevelHolders{{old, -1}}));
  }

  world.start(0);  // as the newer release
  world.sim().run_for(5 * kSecond);
  for (std::size_t i = 0; i < 3; ++i) {
    EXPECT_EQ(level_at(world, i).feature_level, static_cast<std::int32_t>(metadata::kLevelMax));
    EXPECT_EQ(level_at(world, i).level_holders, LevelHolders{});
  }
}

TEST(FeatureLevel, KafkasClientsGetNoFieldOfOurs) {
  World world({.nodes = 3, .seed = 1, .old_brokers = 1});
  world.sim().run_for(5 * kSecond);
  const auto response = world.client(1).call(kafka::DescribeClusterRequest{}, 0);
  EXPECT_EQ(response.feature_level, -1);
  EXPECT_EQ(response.level_holders, LevelHolders{});
}

// Its brokers offer the level below the lowest until they start again.
class OlderCluster : public testing::Test {
 protected:
  OlderCluster() {
    EXPECT_TRUE(world.wait([&] { return !cluster(2).cluster_id().is_zero(); }));
    world.sim().run_for(kSecond);
  }
  const metadata::Cluster& cluster(std::size_t broker) { return world.broker(broker).shard(0).cluster(); }
  void crash_all() {
    for (std::size_t i = 0; i < world.size(); ++i) world.crash(i);
  }
  std::string last_words() {
    try {
      world.sim().run_for(LevelKeeper::kFounderWaitUs / 2);
    } catch (const sim::ProcessExit& exit) {
      return exit.message;
    }
    return "no broker ends";
  }

  const sim::FatalThrows fatal_throws;
  World world{{.nodes = 3, .seed = 1, .old_brokers = 3, .old_level = metadata::kLevelMin - 1}};
};

TEST_F(OlderCluster, ANewBrokerEndsBeforeItHasChangedTheMetadata) {
  const std::size_t follower = world.broker(0).controller().replica().is_leader() ? 1 : 0;
  const Index applied = cluster(2).applied();
  world.crash(follower);
  world.start(follower);
  EXPECT_THAT(last_words(),
              testing::AllOf(testing::HasSubstr("only feature level 11"),
                             testing::HasSubstr("stop all brokers"), testing::HasSubstr("0.7.0")));
  world.crash(follower);
  world.sim().run_for(kSecond);
  EXPECT_EQ(cluster(2).applied(), applied);
}

TEST_F(OlderCluster, ServesAtOnceWhenAllBrokersAreNew) {
  crash_all();
  for (std::size_t i = 0; i < world.size(); ++i) world.start(i);
  ASSERT_TRUE(world.wait([&] { return world.broker(0).ready(); }, LevelKeeper::kFounderWaitUs / 2));
  EXPECT_EQ(cluster(0).level(), metadata::kLevelMax);
}

TEST_F(OlderCluster, ServesWithoutADeadBrokerAfterTheWait) {
  crash_all();
  world.start(0);
  world.start(1);
  EXPECT_FALSE(world.wait([&] { return world.broker(0).ready(); }, LevelKeeper::kFounderWaitUs));
  ASSERT_TRUE(world.wait([&] { return world.broker(0).ready(); }, LevelKeeper::kFounderWaitUs / 2));
  world.sim().run_for(3 * LevelKeeper::kFounderWaitUs);
  EXPECT_EQ(cluster(0).level(), metadata::kLevelMin) << "the dead broker may return with the release before";
  world.start(2);
  EXPECT_TRUE(
      world.wait([&] { return world.broker(2).ready() && cluster(2).level() == metadata::kLevelMax; }));
}

}  // namespace
}  // namespace kontiki::broker
