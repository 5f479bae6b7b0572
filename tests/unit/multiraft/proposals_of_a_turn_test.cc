// The entries that a leader proposes in one turn leave together, and at once.
#include "world.h"

#include <cstdint>
#include <string>

namespace kontiki::multiraft::test {
namespace {

TEST(ProposalsOfATurn, AllAreSentBeforeTheFirstAnswer) {
  World world{5, {7, 11, 42}, 1};
  world.start_all({kLog});
  world.wait_for_leader(kLog);
  world.simulation.run_for(1'000'000);
  const int leader = world.leader(kLog);
  const raft::Core& core = world.host(leader).replicas.at(kLog)->core();
  const Index answered = core.last_index();
  const std::uint64_t count = std::uint64_t{3} * core.options().inflight_messages_max;
  for (std::uint64_t i = 0; i < count; ++i) ASSERT_TRUE(world.propose(leader, kLog, std::to_string(i)));
  world.simulation.run_for(50);
  for (const raft::PeerStatus& peer : core.peers()) {
    EXPECT_EQ(peer.match, answered);
    EXPECT_EQ(peer.next, core.last_index() + 1);
  }
  EXPECT_TRUE(world.wait_for_count(kLog, count));
  world.expect_same_everywhere(kLog);
}

}  // namespace
}  // namespace kontiki::multiraft::test
