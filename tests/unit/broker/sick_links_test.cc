// Leadership avoids slow brokers and cut links, and stays where it is when that would not help.
#include "broker/replicas/partition_host.h"
#include "world.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>

namespace kontiki::broker {
namespace {

class SickLinks : public testing::Test {
 protected:
  static constexpr std::int64_t kOneMegabit = 125'000;

  SickLinks() {
    world.create_topic("t", 3, 3);
    EXPECT_TRUE(world.wait([&] { return leaders() == std::vector<std::size_t>{0, 1, 2}; }));
    world.sim().run_for(kSecond);
  }
  std::vector<std::size_t> leaders() {
    std::vector<std::size_t> all;
    for (std::int32_t p = 0; p < 3; ++p) all.push_back(world.leader("t", p).value_or(9));
    return all;
  }
  std::size_t metadata_leader() {
    return sim::BrokerCluster::number_of(world.broker(2).controller().leader()).value_or(9);
  }
  bool leads_nothing(std::size_t i) {
    return std::ranges::none_of(leaders(), [i](std::size_t one) { return one == i || one == 9; }) &&
           metadata_leader() != i && metadata_leader() != 9;
  }
  void lead_metadata(std::size_t i) {
    world.broker(metadata_leader())
        .node()
        .shard(0)
        .find(kMetadataLog)
        ->transfer_leader(world.broker(i).options().node.self_slot);
    ASSERT_TRUE(world.wait([&] { return metadata_leader() == i; }));
  }
  // 200 KB a second for partition 0, to broker 0, until `done`.
  bool load_until(TestClient& client, const std::function<bool()>& done, int seconds) {
    for (int i = 0; i < seconds * 4 && !done(); ++i) {
      if (!client.closed())
        client.send(produce_of("t", 0, batch_of({std::string(50'000, 'x')})), kProduceVersion);
      world.sim().run_for(kSecond / 4);
    }
    return done();
  }
  Term term_of(std::int32_t partition) { return world.host(2, "t", partition)->replica()->term(); }
  bool is_hindered(std::size_t i) { return !world.broker(i).link_watch().hindrance().empty(); }
  bool finds(std::size_t i, FindingKind kind, std::size_t about) {
    return world.broker(i).shard(0).findings().all().contains({kind, World::node_id(about), std::nullopt});
  }

  World world{kThree};
  sim::SimNetwork& network = world.sim().network();
};

TEST_F(SickLinks, ASlowLeaderIsDeposedAndLeadsAgainOnlyWhenItIsWell) {
  lead_metadata(0);
  TestClient client = world.client(0);
  network.set_card(World::name(0), {.bytes_per_second = kOneMegabit});
  ASSERT_TRUE(load_until(client, [&] { return leads_nothing(0) && is_hindered(0); }, 9));
  EXPECT_TRUE(finds(1, FindingKind::kSlowLink, 0));
  EXPECT_TRUE(world.wait([&] { return client.closed() && finds(1, FindingKind::kSickLeader, 0); }, kSecond));
  EXPECT_FALSE(world.wait([&] { return world.leader("t", 0) == 0u || is_hindered(1) || is_hindered(2); },
                          45 * kSecond));
  network.heal_all();
  EXPECT_TRUE(world.wait([&] { return leaders() == std::vector<std::size_t>{0, 1, 2}; }, 60 * kSecond));
  EXPECT_FALSE(is_hindered(0));
  EXPECT_FALSE(finds(1, FindingKind::kSlowLink, 0));
}

TEST_F(SickLinks, ALeaderWhoseShardGetsNoTimeIsDeposed) {
  const std::int32_t partition = world.broker(0).node().shard_of(world.group("t", 0)) == 1 ? 0 : 1;
  const auto victim = static_cast<std::size_t>(partition);
  const Term before = term_of(partition);
  const TestClient client = world.client(2);
  world.node(victim).executor(1).pause();
  EXPECT_TRUE(world.wait([&] { return term_of(partition) > before && is_hindered(victim); }, 9 * kSecond));
  world.node(victim).executor(1).resume();
}

TEST_F(SickLinks, NothingMovesWhileAllLinksAreAsSlow) {
  TestClient client = world.client(0);
  for (std::size_t i = 0; i < 3; ++i) network.set_card(World::name(i), {.bytes_per_second = kOneMegabit});
  const Term before = term_of(0);
  const auto has_moved = [&] {
    return term_of(0) != before || leaders() != std::vector<std::size_t>{0, 1, 2};
  };
  EXPECT_FALSE(load_until(client, has_moved, 25));
  EXPECT_FALSE(is_hindered(0));
}

TEST_F(SickLinks, ASlowBrokerIsElectedWhenTheOthersNeedIt) {
  TestClient client = world.client(0);
  network.set_card(World::name(0), {.bytes_per_second = kOneMegabit});
  ASSERT_TRUE(load_until(client, [&] { return leads_nothing(0) && is_hindered(0); }, 9));
  world.crash(1);
  ASSERT_TRUE(world.wait([&] { return !is_hindered(0) && std::ranges::count(leaders(), 9u) == 0; }));
  TestClient writer = world.client(*world.leader("t", 1));
  EXPECT_EQ(only(writer.call(produce_of("t", 1, batch_of({"x"})), kProduceVersion)).error_code,
            kafka::ErrorCode::kNone);
}

// The leader has nothing to commit, since the requests do not reach it.
TEST_F(SickLinks, ABrokerThatGetsNoLargePacketsLosesItsLeadsAndItsClients) {
  TestClient client = world.client(0);
  network.set_card(World::name(0), {.loses_large_in = true});
  ASSERT_TRUE(load_until(client, [&] { return leads_nothing(0) && client.closed(); }, 9));
  const Term after = term_of(0);
  EXPECT_FALSE(world.wait([&] { return world.broker(0).ready() || term_of(0) != after; }, 40 * kSecond));
  network.heal_all();
  EXPECT_TRUE(world.wait([&] { return world.leader("t", 0) == 0u; }, 310 * kSecond)) << "at the next round";
}

TEST_F(SickLinks, TheBrokerThatReachesBothEndsOfACutLinkLeadsUntilItIsRepaired) {
  lead_metadata(0);
  network.cut(World::name(0), World::name(1));
  ASSERT_TRUE(world.wait([&] { return leads_nothing(0) && leads_nothing(1); }, 4 * kSecond));
  world.sim().run_for(kSecond);
  const auto is_troubled = [&] {
    return !leads_nothing(0) || !leads_nothing(1) || is_hindered(0) || is_hindered(1) ||
           !world.broker(1).ready();
  };
  EXPECT_FALSE(world.host(2, "t", 0)->replica()->transfer_leader(World::node_id(0)));
  EXPECT_FALSE(world.wait(is_troubled, 40 * kSecond));
  network.heal_all();
  EXPECT_TRUE(world.wait([&] { return leaders() == std::vector<std::size_t>{0, 1, 2}; }, 40 * kSecond));
}

TEST_F(SickLinks, ABrokerThatCannotReachAnOnlyReplicaIsNotReady) {
  world.create_topic("alone", 1, 1);
  network.cut(World::name(0), World::name(1));
  ASSERT_TRUE(world.wait([&] { return is_hindered(1); }, 7 * kSecond));
  EXPECT_FALSE(is_hindered(0) || is_hindered(2));
  EXPECT_EQ(world.broker(1).link_watch().gone(), std::vector{World::node_id(0)});
  network.heal_all();
  EXPECT_TRUE(world.wait([&] { return !is_hindered(1); }, 3 * kSecond));
}

TEST_F(SickLinks, ADeadBrokerMovesOnlyItsOwnLeadership) {
  const TestClient client = world.client(2);
  const Term one = term_of(1), two = term_of(2);
  network.isolate(World::name(0));
  world.sim().run_for(15 * kSecond);
  EXPECT_EQ(std::pair(term_of(1), term_of(2)), std::pair(one, two));
  EXPECT_FALSE(is_hindered(1) || is_hindered(2));
}

}  // namespace
}  // namespace kontiki::broker
