// Healing replaces the replicas of lost brokers, and nothing else.
#include "healing_fixture.h"
#include "metadata/replay_levels.h"

#include <gmock/gmock.h>

#include <vector>

namespace kontiki::metadata {
namespace {

class HealingTest : public HealingFixture {
 public:
  void expect_stuck(Obstacle obstacle, std::size_t partitions) {
    ASSERT_EQ(healing.stuck().size(), 1U);
    EXPECT_EQ(healing.stuck().front().obstacle, obstacle);
    EXPECT_EQ(healing.stuck().front().count, partitions);
  }
};

TEST_F(HealingTest, ReplacesALostBrokerAndAddsBeforeItRemoves) {
  add_brokers(4);
  add_topic({nodes({1, 2, 3})}, 0, true);
  broker(3).life = Life::kSilent;
  EXPECT_EQ(plan_and_decide(), 0U) << "a short absence";
  lose(3);
  EXPECT_EQ(plan_and_decide(), 1U);
  EXPECT_THAT(last_text, testing::HasSubstr("partition t-0 from broker 3 to broker 4"));
  EXPECT_EQ(info().replicas, nodes({1, 2, 4, 3}));
  EXPECT_EQ(settle(), 0U);
  EXPECT_EQ(info().replicas, nodes({1, 2, 4}));
  EXPECT_TRUE(info().is_pinned);
}

TEST_F(HealingTest, ReplacesTwoOfFiveInTurn) {
  add_brokers(7);
  add_topic({nodes({1, 2, 3, 4, 5})});
  lose(1);
  lose(2);
  EXPECT_EQ(settle(), 2U);
  EXPECT_EQ(info().replicas, nodes({6, 7, 3, 4, 5}));
}

TEST_F(HealingTest, LeavesAPartitionWithoutAMajorityAndHealsTheOthers) {
  add_brokers(5);
  add_topic({nodes({1, 2, 3}), nodes({1, 4, 5})});
  lose(1);
  broker(2).life = Life::kSilent;
  EXPECT_EQ(settle(), 1U);
  EXPECT_EQ(info(0).replicas, nodes({1, 2, 3}));
  expect_stuck(Obstacle::kNoMajority, 1);
  broker(2).life = Life::kRuns;
  EXPECT_EQ(settle(), 1U);
  EXPECT_TRUE(healing.stuck().empty());
}

TEST_F(HealingTest, WaitsForABrokerAndUsesNoDrainedOne) {
  add_brokers(4);
  add_topic({nodes({1, 2, 3}), nodes({2, 3, 1})});
  apply(MarkBroker{NodeId(4)});
  lose(3);
  EXPECT_EQ(settle(), 0U);
  expect_stuck(Obstacle::kNoBroker, 2);
  add_broker(5);
  broker(5).running_ms = 0;
  EXPECT_EQ(settle(), 2U);
  EXPECT_EQ(replicas_on(5), 2U);
}

TEST_F(HealingTest, CountsTheRoomOfPlannedAndRunningMoves) {
  add_brokers(4);
  add_topic(std::vector(3, nodes({1, 2, 3})));
  partition_bytes = kGiB;
  broker(4).free_bytes = 3 * kGiB;
  lose(3);
  EXPECT_EQ(plan_and_decide(), 2U);
  EXPECT_EQ(plan_and_decide(), 0U) << "the two have copied nothing yet";
  expect_stuck(Obstacle::kNoRoom, 1);
  broker(4).free_bytes = 4 * kGiB;
  EXPECT_EQ(plan_and_decide(), 1U);
}

TEST_F(HealingTest, BoundsTheRunningMovesAlsoOfAnEarlierLeader) {
  add_brokers(4);
  add_topic(std::vector(200, nodes({1, 2, 3})));
  lose(3);
  EXPECT_EQ(plan_and_decide(), Healing::kMovesToOneMax);
  healing = {};
  EXPECT_EQ(plan_and_decide(), 0U);
  finish_moves();
  partition_bytes = kGiB;
  EXPECT_EQ(plan_and_decide(), Healing::kLargeMovesToOneMax);
  const std::set<LogId> leaderless = cluster.reassigning();
  facts.has_leader = [&](LogId log_id) { return !leaderless.contains(log_id); };
  EXPECT_EQ(decide(), Healing::kLargeMovesToOneMax) << "moves that cannot advance hold up no others";
}

TEST_F(HealingTest, AReturnWithdrawsTheMovesAndThePlan) {
  add_brokers(4);
  add_topic(std::vector(100, nodes({1, 2, 3})));
  lose(3);
  ASSERT_EQ(plan_and_decide(), Healing::kMovesToOneMax);
  broker(3) = {Life::kRuns};
  EXPECT_EQ(decide(), Healing::kMovesToOneMax);
  EXPECT_THAT(last_text, testing::HasSubstr("broker 3 is back"));
  EXPECT_EQ(settle(), 0U);
  EXPECT_EQ(replicas_on(3), 100U);
}

TEST_F(HealingTest, ReplacesATargetThatIsLostOrFull) {
  add_brokers(6);
  add_topic({nodes({1, 2, 3})});
  lose(3);
  plan_and_decide();
  lose(4);
  plan_and_decide();
  EXPECT_EQ(info().target(), nodes({1, 2, 5}));
  broker(5).free_bytes = 0;
  plan_and_decide();
  plan_and_decide();
  EXPECT_EQ(info().target(), nodes({1, 2, 6}));
}

TEST_F(HealingTest, ChangesAnOperatorsMoveOnlyForALostTarget) {
  add_brokers(5);
  add_topic({nodes({1, 2, 3})});
  apply(ReassignPartition{uuid(0), 0, nodes({1, 2, 4})});
  broker(4).free_bytes = 0;
  EXPECT_EQ(plan_and_decide(), 0U);
  lose(3);
  EXPECT_EQ(plan_and_decide(), 0U);
  lose(4);
  EXPECT_EQ(plan_and_decide(), 1U);
  EXPECT_EQ(info().reassignment, (Reassignment{nodes({1, 2, 3}), nodes({1, 2, 5}), Mover::kOperator}));
}

TEST_F(HealingTest, KeepsRacksApartAndRestoresThemLater) {
  for (std::int32_t id = 1; id <= 5; ++id) add_broker(id, std::string(1, "-abcac"[id]));
  add_topic({nodes({1, 2, 3})}, 0, true);
  lose(3);
  settle();
  EXPECT_EQ(info().replicas, nodes({1, 2, 5}));
  lose(5);
  settle();
  EXPECT_EQ(info().replicas, nodes({1, 2, 4}));
  broker(3) = {Life::kRuns, kHealAfterMs - 1};
  EXPECT_EQ(settle(), 0U);
  ++broker(3).running_ms;
  EXPECT_EQ(settle(), 1U);
  EXPECT_EQ(info().replicas, nodes({1, 2, 3}));
  EXPECT_EQ(info().racks_wanted, 0);
}

TEST_F(HealingTest, AMoveThatCopiesNothingIsStuck) {
  add_brokers(4);
  add_topic({nodes({1, 2, 3})});
  lose(3);
  for (; copied_bytes < 4; ++copied_bytes) plan_and_decide();
  plan();
  EXPECT_TRUE(healing.stuck().empty());
  plan();
  ASSERT_EQ(healing.stuck().size(), 1U);
  EXPECT_EQ(healing.stuck().front().broker, NodeId(4));
}

TEST_F(HealingTest, ALateCommandChangesNothing) {
  add_brokers(5);
  add_topic({nodes({1, 2, 3})});
  const MoveReplicas move{uuid(0), 0, 0, nodes({1, 2, 3}), nodes({1, 2, 4})};
  apply(ReassignPartition{uuid(0), 0, nodes({1, 2, 5})});
  finish_moves();
  EXPECT_EQ(error_of(move), Error::kOvertaken);

  // The operator takes a move over by asking for the same.
  ASSERT_EQ(error_of(MoveReplicas{uuid(0), 0, 1, nodes({1, 2, 5}), nodes({1, 2, 4})}), Error::kNone);
  apply(ReassignPartition{uuid(0), 0, nodes({1, 2, 4})});
  EXPECT_EQ(error_of(MoveReplicas{uuid(0), 0, 2, nodes({1, 2, 4}), nodes({1, 2, 5})}), Error::kOvertaken);
}

TEST_F(HealingTest, NoCommandLowersReplicationOrIgnoresAPinOrAMark) {
  add_brokers(5);
  add_topic({nodes({1, 2, 3})}, 0, true);
  apply(MarkBroker{NodeId(5)});
  const auto move = [&](const Replicas& target, Mover mover) {
    return error_of(MoveReplicas{uuid(0), 0, 0, nodes({1, 2, 3}), target, mover});
  };
  EXPECT_EQ(move(nodes({1, 2}), Mover::kHealing), Error::kInvalidReplicationFactor);
  EXPECT_EQ(move(nodes({1, 2, 4}), Mover::kBalancing), Error::kOvertaken);
  EXPECT_EQ(move(nodes({1, 2, 5}), Mover::kHealing), Error::kOvertaken);
}

TEST_F(HealingTest, OnlyAnEmptyBrokerIsGoneAndNotForEver) {
  add_brokers(2);
  add_topic({nodes({1})});
  EXPECT_EQ(error_of(MarkBroker{NodeId(1), MarkBroker::Mark::kGone}), Error::kNodeInUse);
  const std::vector<CommandBody> returns{RegisterNode{node_of(2)},
                                         CreateTopic{"u", uuid(9), {}, {nodes({2})}},
                                         ReassignPartition{uuid(0), 0, nodes({2})}};
  for (const CommandBody& command : returns) {
    apply(DeleteTopic{uuid(9)});
    ASSERT_EQ(error_of(MarkBroker{NodeId(2), MarkBroker::Mark::kGone}), Error::kNone);
    EXPECT_TRUE(cluster.is_gone(NodeId(2)));
    apply(command);
    EXPECT_FALSE(cluster.is_gone(NodeId(2)));
  }
}

TEST_F(HealingTest, TheSnapshotKeepsAllOfIt) {
  for (std::int32_t id = 1; id <= 5; ++id) add_broker(id, std::string(1, "-abaaa"[id]));
  apply(SetClusterId{uuid(1)});
  add_topic({nodes({1, 2})}, 0, true);
  apply(MoveReplicas{uuid(0), 0, 0, nodes({1, 2}), nodes({1, 3})});
  apply(MarkBroker{NodeId(4)});
  apply(MarkBroker{NodeId(5), MarkBroker::Mark::kGone});
  EXPECT_TRUE(cluster.knows_all_pins());
  EXPECT_EQ(info().racks_wanted, 2);
  Cluster restored;
  ASSERT_TRUE(restored.restore(cluster.snapshot().bytes()));
  EXPECT_EQ(restored, cluster);
}

TEST(HealingLevel, AnOlderClusterStoresNothingNew) {
  Built built;
  built.register_nodes({1, 2});
  built.apply(RaiseLevel{kLevelOfHealing - 1});
  built.apply(SetClusterId{uuid(1)});
  EXPECT_EQ(built.error_of(CreateTopic{"t", uuid(2), {}, {nodes({1})}, true}), Error::kInvalidRequest);
  EXPECT_EQ(built.error_of(MarkBroker{NodeId(1)}), Error::kInvalidRequest);
  built.apply(CreateTopic{"t", uuid(2), {}, {nodes({1})}});
  built.apply(ReassignPartition{uuid(2), 0, nodes({2})});
  EXPECT_FALSE(built.cluster.partition("t", 0)->is_pinned);
  built.apply(RaiseLevel{kLevelOfHealing});
  EXPECT_FALSE(built.cluster.knows_all_pins());
}

}  // namespace
}  // namespace kontiki::metadata
