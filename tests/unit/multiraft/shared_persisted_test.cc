// The proposals that one flush makes durable share one Persisted.
#include "world.h"

#include <string>

namespace kontiki::multiraft::test {
namespace {

TEST(SharedPersisted, TheOnlyVoterCommitsEachProposalAfterItsOwnFlush) {
  constexpr int kRounds = 40;
  constexpr int kInARound = 5;
  World world{5, {7}, 1};
  world.start_all({kLog});
  const int leader = world.wait_for_leader(kLog);
  world.simulation.run_for(1'000'000);
  const raft::Core& core = world.host(leader).replicas.at(kLog)->core();
  for (int round = 0; round < kRounds; ++round) {
    const Index before = core.last_index();
    for (int i = 0; i < kInARound; ++i) ASSERT_TRUE(world.propose(leader, kLog, std::to_string(i)));
    EXPECT_LE(core.commit(), before);
    world.simulation.run_for(100);  // some rounds come while a flush runs
  }
  ASSERT_TRUE(world.wait_for_count(kLog, kRounds * kInARound));
  EXPECT_EQ(core.persisted(), core.last_index());
}

}  // namespace
}  // namespace kontiki::multiraft::test
