// Balancing fills nearly empty brokers, relieves nearly full ones, and then rests.
#include "base/prng.h"
#include "healing_fixture.h"

#include <gmock/gmock.h>

#include <vector>

namespace kontiki::metadata {
namespace {

class BalancingTest : public HealingFixture {
 public:
  BalancingTest() { facts.balances = true; }

  // On the brokers 1 to 3, which lead in turn.
  static std::vector<Replicas> on_three(std::int32_t partitions) {
    std::vector<Replicas> all;
    for (std::int32_t i = 0; i < partitions; ++i)
      all.push_back(nodes({1 + i % 3, 1 + (i + 1) % 3, 1 + (i + 2) % 3}));
    return all;
  }
};

TEST_F(BalancingTest, ANewBrokerGetsItsShareOnceItHasRunLongEnough) {
  add_brokers(4);
  add_topic(on_three(240));
  broker(4).running_ms = kHealAfterMs - 1;
  EXPECT_EQ(settle(), 0U);
  ++broker(4).running_ms;
  facts.balances = false;
  EXPECT_EQ(settle(), 0U);
  facts.balances = true;
  EXPECT_EQ(settle(), 180U);
  for (std::int32_t id = 1; id <= 4; ++id) EXPECT_EQ(replicas_on(id), 180U);
  std::size_t leads = 0;
  for (const PartitionInfo& one : cluster.topic("t")->partitions)
    leads += one.replicas.front() == NodeId(4) ? 1 : 0;
  EXPECT_NEAR(static_cast<double>(leads), 60, 2);
}

TEST_F(BalancingTest, ASmallDifferenceMovesNothing) {
  add_brokers(2);
  add_topic(std::vector(12, nodes({1})));
  add_topic(std::vector(8, nodes({2})), 1);
  EXPECT_EQ(settle(), 0U);
}

TEST_F(BalancingTest, PinnedPartitionsAndDrainedBrokersStay) {
  add_brokers(5);
  add_topic(on_three(12), 0, true);
  add_topic(on_three(3), 1);
  apply(MarkBroker{NodeId(5)});
  EXPECT_EQ(settle(), 3U);
  EXPECT_EQ(replicas_on(5), 0U);
  for (const PartitionInfo& one : cluster.topic("t")->partitions) EXPECT_EQ(one.reassignments, 0U);
}

TEST_F(BalancingTest, PausesForARestartButNotForADrainedOrLostBroker) {
  add_brokers(6);
  add_topic(on_three(12));
  apply(MarkBroker{NodeId(5)});
  broker(5) = {Life::kSilent};
  broker(6) = {Life::kSilent};
  EXPECT_EQ(settle(), 0U);
  broker(6) = {Life::kRuns, 1000};
  EXPECT_EQ(settle(), 0U);
  lose(6);
  plan();
  broker(6) = {Life::kSilent};
  EXPECT_EQ(decide(), 0U) << "a plan from before the restart";
  lose(6);
  EXPECT_EQ(settle(), 9U);
}

TEST_F(BalancingTest, AMoveToALostBrokerIsWithdrawn) {
  add_brokers(4);
  add_topic(on_three(4));
  ASSERT_EQ(plan_and_decide(), 3U);
  lose(4);
  EXPECT_EQ(decide(), 3U);
  EXPECT_EQ(replicas_on(4), 0U);
}

TEST_F(BalancingTest, ANearlyFullBrokerGivesAwayWhileThatFreesSpace) {
  add_brokers(2);
  add_topic(std::vector(100, nodes({1})));
  add_topic(std::vector(100, nodes({2})), 1);
  partition_bytes = kGiB;
  broker(1).free_bytes = 0;
  plan();
  while (decide() > 0) finish_moves();
  ASSERT_EQ(replicas_on(1), 84U);
  EXPECT_EQ(settle(), 0U) << "the disk is as full as before";
  broker(1).free_bytes = 9 * kGiB;
  EXPECT_GT(plan_and_decide(), 0U);
}

TEST_F(BalancingTest, EveryClusterComesToRestInNoFewerRacks) {
  Prng prng(1);
  for (std::int32_t id = 1; id <= 9; ++id) add_broker(id, std::to_string(prng.below(4)));
  const auto racks_of = [&](const Replicas& replicas) {
    std::set<std::string> racks;
    for (const NodeId id : replicas) racks.insert(cluster.node(id)->rack);
    return racks.size();
  };
  for (int trial = 0; trial < 100; ++trial) {
    apply(DeleteTopic{uuid(0)});
    std::vector<Replicas> partitions(1 + prng.below(40));
    const std::uint64_t factor = 1 + prng.below(3);
    const std::uint64_t used = factor + prng.below(10 - factor);
    for (Replicas& replicas : partitions)
      while (replicas.size() < factor)
        if (const NodeId id(1 + static_cast<std::int32_t>(prng.below(used))); !has(replicas, id))
          replicas.push_back(id);
    add_topic(partitions);
    for (auto& [id, one] : facts.brokers)
      one.free_bytes = static_cast<std::int64_t>(prng.below(4) * prng.below(5000));
    settle();
    for (std::size_t i = 0; i < partitions.size(); ++i) {
      const Replicas& after = info(static_cast<std::int32_t>(i)).replicas;
      EXPECT_EQ(after.size(), factor);
      EXPECT_GE(racks_of(after), racks_of(partitions[i]));
      for (const NodeId id : after) EXPECT_TRUE(has(partitions[i], id) || !facts.of(id).is_full());
    }
  }
}

}  // namespace
}  // namespace kontiki::metadata
