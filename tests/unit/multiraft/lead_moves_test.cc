// A shard follows the advice about links. The links themselves are sound here, so nothing else moves a leader.
#include "world.h"

#include <gtest/gtest.h>

#include <vector>

namespace kontiki::multiraft::test {
namespace {

class LeadMovesTest : public testing::Test {
 protected:
  LeadMovesTest() {
    world.start_all({kLog});
    leader = world.wait_for_leader(kLog);
    first = leader == 7 ? 11 : 7;
    second = 7 + 11 + 42 - leader - first;
    world.simulation.run_for(500'000);
  }
  void advise(int id, const LinkAdvice& advice) {
    Node& node = *world.host(id).node;
    node.shard(node.shard_of(kLog)).follow_links(advice);
  }
  LinkAdvice leader_is_slow(std::vector<NodeId> witnesses) const {
    return {.slow = {{NodeId(leader), std::move(witnesses)}}};
  }
  Replica& replica(int id) { return *world.host(id).replicas.at(kLog); }

  World world{31};
  int leader = 0;
  int first = 0;
  int second = 0;
};

TEST_F(LeadMovesTest, AFollowerWithAWitnessDeposesASlowLeader) {
  advise(first, leader_is_slow({NodeId(second)}));
  EXPECT_TRUE(world.simulation.run_until([&] { return world.leader(kLog) == first; }, 100'000));
}

TEST_F(LeadMovesTest, AFollowerWithoutAMajorityLeavesTheLeaderAlone) {
  const Term before = replica(first).term();
  advise(first, leader_is_slow({}));
  advise(second, leader_is_slow({NodeId(99)}));  // that broker has no replica
  world.simulation.run_for(5'000'000);
  EXPECT_EQ(replica(first).term(), before);
}

TEST_F(LeadMovesTest, ADeposedLeaderGetsNoVoteForAMomentAndThenDoes) {
  world.crash(second);
  advise(first, leader_is_slow({NodeId(second)}));  // the advice is out of date
  ASSERT_TRUE(world.propose(leader, kLog, "its log is the longest"));
  world.simulation.run_for(100'000);
  const auto is_led = [&] { return world.leader(kLog) != 0; };
  EXPECT_FALSE(world.simulation.run_until(is_led, 1'500'000));
  EXPECT_TRUE(world.simulation.run_until(is_led, 5'000'000));
  EXPECT_TRUE(world.wait_for_count(kLog, 1));
}

TEST_F(LeadMovesTest, AHinderedBrokerIsOfferedNothingAndAnHeirEverything) {
  advise(leader, {.hindered = {NodeId(first)}});
  EXPECT_FALSE(replica(leader).transfer_leader(NodeId(first)));
  advise(leader, {.heirs = {NodeId(second)}});
  EXPECT_TRUE(world.simulation.run_until([&] { return world.leader(kLog) == second; }, 100'000));
}

}  // namespace
}  // namespace kontiki::multiraft::test
