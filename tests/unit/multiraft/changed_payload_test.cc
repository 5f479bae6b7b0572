// A large payload that changes in its leader's memory reaches no follower, and the log goes on without it.
#include "world.h"

#include <string>
#include <vector>

namespace kontiki::multiraft::test {
namespace {

TEST(ChangedPayload, NoReplicaAppliesItAndAnotherNodeLeads) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    World world{seed, {7, 11, 42}, 1};
    world.start_all({kLog});
    const int leader = world.wait_for_leader(kLog);
    world.simulation.run_for(1'000'000);
    const Proposal proposal{.payload = Slice::copy_of(std::string(100'000, 'x')), .offset_count = 1};
    ASSERT_TRUE(world.host(leader).replicas.at(kLog)->propose({&proposal, 1}));
    proposal.payload.writable()[100] ^= std::byte{1};
    world.simulation.run_for(3'000'000);
    ASSERT_NE(world.wait_for_leader(kLog), leader) << seed;
    ASSERT_TRUE(world.propose(world.leader(kLog), kLog, "next"));
    ASSERT_TRUE(world.wait_for_count(kLog, 1));
    for (const int id : world.ids())
      EXPECT_EQ(world.host(id).machines.at(kLog)->applied_texts, std::vector<std::string>{"next"});
  }
}

}  // namespace
}  // namespace kontiki::multiraft::test
