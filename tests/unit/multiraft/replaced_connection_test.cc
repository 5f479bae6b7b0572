// A connection may deliver its last frames after the peer has connected again.
#include "world.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace kontiki::multiraft::test {
namespace {

TEST(ReplacedConnection, ALateAppendOfAnEndedProcessLeavesNoLeaderBehind) {
  World world(5, {7, 11, 42}, 1);
  world.start_all({kLog});
  const int leader = world.wait_for_leader(kLog);
  world.simulation.run_for(500'000);
  std::vector<int> followers = world.ids();
  std::erase(followers, leader);
  const std::string from = World::name(leader);
  const std::string to = World::name(followers[0]);
  sim::SimNetwork& network = world.simulation.network();

  network.cut(to, World::name(followers[1]));  // no election ends before the late append arrives
  network.set_link(from, to, {.latency_min_us = 300'000, .latency_max_us = 300'000});
  ASSERT_TRUE(world.propose(leader, kLog, "late"));
  world.simulation.run_for(10'000);
  world.crash(leader);
  network.set_link(from, to, {});
  world.leave(leader, kLog);  // like a replica with a new disk, the new process does not campaign
  world.restart(leader);
  const Replica& follower = *world.host(followers[0]).replicas.at(kLog);
  const Index before = follower.core().last_index();
  const Host& host = world.host(followers[0]);
  const int changes = host.node_changes;
  // The new hello takes the broker down and up. The old connection may still deliver an append until it is closed.
  ASSERT_TRUE(world.simulation.run_until([&] { return host.node_changes >= changes + 2; }, 100'000));
  const auto is_down = [&] { return std::ranges::count(host.node->alive(), NodeId(leader)) == 0; };
  EXPECT_TRUE(world.simulation.run_until(is_down, 1'000)) << "its end must take the broker down once more";
  world.simulation.run_for(400'000);
  EXPECT_EQ(follower.core().last_index(), before) << "the new hello closes the old connection";

  network.heal_all();
  EXPECT_NE(world.wait_for_leader(kLog), 0);
}

}  // namespace
}  // namespace kontiki::multiraft::test
