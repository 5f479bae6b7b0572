// Every broker can name the brokers that hold the feature level back.
#include "kafka/messages/describe_cluster.h"
#include "metadata/levels.h"
#include "world.h"

#include <gtest/gtest.h>

namespace kontiki::broker {
namespace {

using LevelHolders = std::vector<kafka::DescribeClusterResponse::LevelHolder>;

kafka::DescribeClusterResponse level_at(World& world, std::size_t broker) {
  return world.client(broker).call(kafka::DescribeClusterRequest{.include_feature_level = true}, 0);
}

TEST(FeatureLevel, EveryBrokerNamesTheOneThatHoldsItBackUntilThatIsUpgraded) {
  World world({.nodes = 3, .seed = 1, .old_brokers = 1});
  world.sim().run_for(5 * kSecond);
  const std::int32_t old = World::node_id(0).value;
  for (std::size_t i = 0; i < 3; ++i) {
    EXPECT_EQ(level_at(world, i).feature_level, 0);
    EXPECT_EQ(level_at(world, i).level_holders, (LevelHolders{{old, 0}}));
  }

  world.crash(0);
  world.sim().run_for(5 * kSecond);
  for (std::size_t i = 1; i < 3; ++i) {
    EXPECT_EQ(level_at(world, i).feature_level, 0) << "a silent broker may come back with its old version";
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

}  // namespace
}  // namespace kontiki::broker
