// Whole brokers heal: when a silence counts, what happens to a broker that stays away, and where new topics go.

#include "broker/admin/topic_plan.h"
#include "unit/broker/admin_fixture.h"
#include "world.h"

#include <gmock/gmock.h>

#include <algorithm>
#include <set>
#include <string>

namespace kontiki::broker {
namespace {

class HealerTest : public testing::Test {
 public:
  static constexpr std::int64_t kHealAfterUs = 20 * kSecond;
  static constexpr std::size_t kVictim = 3;

  void SetUp() override {
    ASSERT_TRUE(world.wait_ready());
    const metadata::Configs settings{{"heal.after.ms", "20000"}, {"balance.replicas", "false"}};
    ASSERT_TRUE(world.submit(0, metadata::SetBrokerConfigs{.set = settings, .remove = {}}));
    const metadata::Replicas replicas{World::node_id(kVictim), World::node_id(0), World::node_id(1)};
    ASSERT_TRUE(
        world.submit(0, metadata::CreateTopic{"t", Uuid::random(world.sim().prng()), {}, {replicas}}));
    ASSERT_TRUE(world.wait_leader("t", 0));
  }

  const metadata::Cluster& cluster() { return world.broker(4).shard(0).cluster(); }
  bool moves_within(std::int64_t us) {
    return world.wait([&] { return cluster().partition("t", 0)->reassignments > 0; }, us);
  }
  std::size_t controller() {
    for (std::size_t i = 0; i < world.size(); ++i)
      if (world.runs(i) && world.broker(i).controller().replica().is_leader()) return i;
    ADD_FAILURE() << "the metadata has no leader";
    return 0;
  }
  void hand_metadata_to(std::size_t to) {
    const std::size_t from = controller();
    world.node(from).executor(0).post([this, from, to] {
      world.broker(from)
          .shard(0)
          .raft()
          .find(kMetadataLog)
          ->transfer_leader(metadata::Seeds::member(static_cast<std::int32_t>(to)));
    });
    ASSERT_TRUE(world.wait([&] { return world.broker(to).controller().replica().is_leader(); }));
  }

  World world{{.nodes = 5, .seeds = 3, .shards = 2}};
};

TEST_F(HealerTest, ShortAbsencesMoveNothingAndALongOneEndsWithAGoneBroker) {
  for (int i = 0; i < 2; ++i) {
    world.crash(kVictim);
    EXPECT_FALSE(moves_within(kHealAfterUs - kSecond));
    world.start(kVictim);
    ASSERT_TRUE(world.wait_ready());
  }
  world.crash(kVictim);
  EXPECT_FALSE(moves_within(kHealAfterUs));
  EXPECT_TRUE(moves_within(10 * kSecond));
  ASSERT_TRUE(world.wait([&] { return cluster().is_gone(World::node_id(kVictim)); }));
  EXPECT_EQ(cluster().partition("t", 0)->replicas.size(), 3U);

  world.start(kVictim);
  ASSERT_TRUE(world.wait_ready());
  EXPECT_TRUE(world.wait([&] { return !cluster().is_gone(World::node_id(kVictim)); }));
  EXPECT_EQ(world.host(kVictim, "t", 0), nullptr);
}

TEST_F(HealerTest, ANewLeaderCountsFromItsElectionAndAnEarlierOneGoesOn) {
  const std::size_t first = controller();
  world.crash(kVictim);
  EXPECT_FALSE(moves_within(kHealAfterUs - 4 * kSecond));
  hand_metadata_to((first + 1) % 3);
  EXPECT_FALSE(moves_within(kHealAfterUs - 4 * kSecond));
  hand_metadata_to(first);
  EXPECT_TRUE(moves_within(12 * kSecond));
}

TEST_F(HealerTest, ABrokerThatOthersHearIsNotSilent) {
  world.sim().network().cut(World::name(controller()), World::name(kVictim));
  EXPECT_FALSE(moves_within(2 * kHealAfterUs));
}

TEST(HealerLevel, AGoneBrokerDoesNotHoldTheLevelBack) {
  World world({.nodes = 4, .seeds = 3, .old_brokers = 1});
  ASSERT_TRUE(world.wait_ready());
  ASSERT_TRUE(world.submit(1, metadata::SetBrokerConfigs{.set = {{"heal.after.ms", "20000"}}, .remove = {}}));
  world.crash(3);
  world.crash(0);
  world.start(0);
  const auto has_risen = [&] { return world.broker(1).shard(0).cluster().level() == metadata::kLevelMax; };
  EXPECT_FALSE(world.wait(has_risen, 19 * kSecond));
  EXPECT_TRUE(world.wait(has_risen));
}

TEST(DrainedBroker, HandsItsVoteOverBeforeItStops) {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    World world({.nodes = 2, .seeds = 1, .seed = seed});
    ASSERT_TRUE(world.wait_ready());
    const metadata::MarkBroker drained{World::node_id(0), metadata::MarkBroker::Mark::kDrained, true};
    ASSERT_TRUE(world.submit(0, drained));
    ASSERT_TRUE(world.stop(0));
    EXPECT_TRUE(world.wait([&] { return world.broker(1).controller().replica().is_leader(); })) << seed;
  }
}

class PlacementByRoom : public AdminTest {
 public:
  void SetUp() override {
    add_nodes(5);
    apply(metadata::RaiseLevel{metadata::kLevelMin});
  }

  std::set<std::int32_t> brokers_of_new_topic() {
    ClusterView now = view();
    now.is_disk_full = [this](NodeId node) { return full.contains(node.value); };
    kafka::CreateTopicsRequest::Topic wanted;
    wanted.name = "t";
    wanted.num_partitions = 10;
    wanted.replication_factor = 3;
    const BrokerOptions options;
    const auto plan = TopicPlanner(now, options, prng_).create(wanted);
    std::set<std::int32_t> brokers;
    for (const metadata::Replicas& replicas : plan.value().partitions)
      for (const NodeId node : replicas) brokers.insert(node.value);
    return brokers;
  }

  std::set<std::int32_t> full;
};

TEST_F(PlacementByRoom, FullAndDrainedBrokersOnlyMakeUpTheNumber) {
  using testing::ElementsAre;
  full = {10};
  EXPECT_THAT(brokers_of_new_topic(), ElementsAre(20, 30, 40, 50));
  apply(metadata::MarkBroker{NodeId(20)});
  EXPECT_THAT(brokers_of_new_topic(), ElementsAre(30, 40, 50));
  full = {10, 30};
  EXPECT_THAT(brokers_of_new_topic(), ElementsAre(10, 40, 50));
  full = {10, 30, 40, 50};
  EXPECT_THAT(brokers_of_new_topic(), ElementsAre(10, 30, 40, 50));
  alive_ = {NodeId(10), NodeId(20)};
  EXPECT_THAT(brokers_of_new_topic(), testing::AllOf(testing::SizeIs(3), testing::IsSupersetOf({10, 20})));
}

}  // namespace
}  // namespace kontiki::broker
