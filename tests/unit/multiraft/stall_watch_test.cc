// A broker whose disk hangs loses its leadership within 15 s, whichever thread hangs. One that is only slow keeps it.
#include "world.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>

namespace kontiki::multiraft::test {
namespace {

constexpr std::int64_t kStallSecondUs = 1'000'000;

// kLog lives on shard 1 of 2.
int settled_leader(World& world) {
  world.start_all({kLog});
  const int leader = world.wait_for_leader(kLog);
  world.simulation.run_for(kStallSecondUs);
  return leader;
}

int leader_other_than(World& world, int stalled) {
  for (const auto& [id, host] : world.hosts)
    if (id != stalled && host->replicas.at(kLog)->is_leader()) return id;
  return 0;
}

bool names_hanging_disk(World& world, int id, std::size_t shard) {
  return world.host(id).node->shard(shard).findings().all().contains(
      {FindingKind::kDiskHangs, NodeId(id), {}});
}

TEST(StallWatch, ABlockedShardLosesItsLeadsAndComesBack) {
  World world(1);
  const int stalled = settled_leader(world);
  world.machine_of(stalled).executor(1).pause();
  world.simulation.run_for(8 * kStallSecondUs);
  EXPECT_EQ(leader_other_than(world, stalled), 0) << "it may only be busy";
  EXPECT_TRUE(names_hanging_disk(world, stalled, 0));
  ASSERT_TRUE(
      world.simulation.run_until([&] { return leader_other_than(world, stalled) != 0; }, 7 * kStallSecondUs));
  const int next = leader_other_than(world, stalled);
  world.simulation.run_for(5 * kStallSecondUs);
  EXPECT_EQ(std::ranges::count(world.host(next).node->alive(), NodeId(stalled)), 0) << "it counts as silent";
  ASSERT_TRUE(world.propose(next, kLog, "a"));

  world.machine_of(stalled).executor(1).resume();
  EXPECT_TRUE(world.wait_for_count(kLog, 1));
  world.simulation.run_for(4 * kStallSecondUs);
  EXPECT_FALSE(names_hanging_disk(world, stalled, 0));
  EXPECT_EQ(world.host(next).node->alive().size(), 3U);
}

// The other shard would connect again and again, and each greeting counts as life.
TEST(StallWatch, ABlockedFirstShardSilencesTheOthers) {
  World world(2);
  const int stalled = settled_leader(world);
  const int other = stalled == 7 ? 11 : 7;
  world.machine_of(stalled).executor(0).pause();
  world.simulation.run_for(14 * kStallSecondUs);
  EXPECT_TRUE(names_hanging_disk(world, stalled, 1));
  const int changes = world.host(other).node_changes;
  world.simulation.run_for(10 * kStallSecondUs);
  EXPECT_EQ(world.host(other).node_changes, changes);
  EXPECT_EQ(world.host(other).node->alive().size(), 2U);
  EXPECT_NE(leader_other_than(world, stalled), 0);
}

TEST(StallWatch, AStuckFlushMovesTheIdleLeadsOfAllShards) {
  World world(3);
  const LogId written(4);  // on shard 0
  world.start_all({kLog, written});
  const int stalled = world.wait_for_leader(kLog);
  const int writer = world.wait_for_leader(written);
  world.simulation.run_for(kStallSecondUs);
  world.machine_of(stalled).disk().hold_syncs();
  ASSERT_TRUE(world.propose(writer, written, "a"));
  EXPECT_TRUE(world.simulation.run_until([&] { return leader_other_than(world, stalled) != 0; },
                                         15 * kStallSecondUs));
  world.machine_of(stalled).disk().release_syncs();
  EXPECT_TRUE(world.wait_for_count(written, 1));
}

TEST(StallWatch, AShardWithLongTasksKeepsItsLeads) {
  World world(4);
  const int busy = settled_leader(world);
  const Term term = world.host(busy).replicas.at(kLog)->term();
  for (int task = 0; task < 10; ++task) {
    world.machine_of(busy).executor(1).pause();
    world.simulation.run_for(7 * kStallSecondUs);
    world.machine_of(busy).executor(1).resume();
    world.simulation.run_for(10'000);
  }
  EXPECT_EQ(world.leader(kLog), busy);
  EXPECT_EQ(world.host(busy).replicas.at(kLog)->term(), term);
}

TEST(StallWatch, APauseOfTheProcessIsNoStall) {
  World world(5, {7});
  settled_leader(world);
  world.machine_of(7).executor(1).pause();  // first, so that a pulse is on its way
  world.simulation.run_for(kStallSecondUs);
  world.machine_of(7).pause();
  world.simulation.run_for(60 * kStallSecondUs);
  world.machine_of(7).executor(0).resume();
  world.simulation.run_for(1'500'000);
  EXPECT_EQ(world.host(7).node->shard(0).stalled_us(), 0);
}

TEST(StallWatch, ABrokerThatTheOthersNeedStays) {
  World world(6);
  const LogId needed(4);  // on shard 0
  world.start_all({needed});
  world.crash(42);
  world.wait_for_leader(needed);
  world.machine_of(7).executor(1).pause();
  world.simulation.run_for(20 * kStallSecondUs);
  EXPECT_EQ(world.host(11).node->alive().size(), 2U);
  EXPECT_NE(world.leader(needed), 0);
}

}  // namespace
}  // namespace kontiki::multiraft::test
