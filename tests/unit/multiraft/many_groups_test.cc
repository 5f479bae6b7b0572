// A shard deals with a few groups at a time, so that heartbeats run in between. What comes of it must be what
// came of dealing with all at once.
#include "multiraft/peer_changes.h"
#include "world.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <vector>

namespace kontiki::multiraft::test {
namespace {

std::vector<GroupId> many_groups(std::uint64_t count) {
  std::vector<GroupId> all;
  for (std::uint64_t id = 1; id <= count; ++id) all.emplace_back(id);
  return all;
}

bool all_are_led(World& world) {
  return std::ranges::all_of(world.group_ids, [&](GroupId group) { return world.leader(group) != 0; });
}

TEST(PeerChanges, AreKeptUntilEveryGroupHasGotThem) {
  PeerChanges changes;
  const auto wait = [&](std::uint64_t group) { changes.wait(GroupId(group)); };
  wait(1), wait(2);
  changes.add({.slot = NodeId(-2), .broker = NodeId(7), .up = false});
  EXPECT_EQ(changes.end(), 1u);
  changes.next_is_done();
  wait(1);  // 2 waits already
  changes.add({.slot = NodeId(-2), .broker = NodeId(7), .up = true});
  EXPECT_EQ(changes.next(), GroupId(2));
  EXPECT_FALSE(changes.at(0).up);
  EXPECT_TRUE(changes.at(1).up);
  changes.next_is_done();
  EXPECT_TRUE(changes.at(1).up) << "group 1 lacks it";
  changes.next_is_done();
  EXPECT_TRUE(changes.all_delivered());
  EXPECT_EQ(changes.end(), 2u) << "numbers go on";
}

TEST(ManyGroups, AllGetNewLeadersWhenANodeDies) {
  World world(31);
  world.base_options.groups_at_once = 2;
  world.start_all(many_groups(60));
  ASSERT_TRUE(world.simulation.run_until([&] { return all_are_led(world); }, 10'000'000));
  for (int round = 0; round < 3; ++round) {
    const int dead = world.ids()[static_cast<std::size_t>(round)];
    world.crash(dead);
    ASSERT_TRUE(world.simulation.run_until([&] { return all_are_led(world); }, 10'000'000)) << round;
    for (GroupId group : world.group_ids)
      ASSERT_TRUE(world.propose(world.leader(group), group, "x")) << group.value;
    world.restart(dead);
    for (GroupId group : world.group_ids)
      ASSERT_TRUE(world.wait_for_count(group, static_cast<std::uint64_t>(round) + 1)) << group.value;
  }
  for (GroupId group : world.group_ids) world.expect_same_everywhere(group);
}

// It would give up a leader that it has only just heard of.
TEST(ManyGroups, EachHearsWhatBecameOfANodeBeforeWhatThatSaysNow) {
  World world(32);
  world.base_options.groups_at_once = 1;
  world.start_all(many_groups(40));
  ASSERT_TRUE(world.simulation.run_until([&] { return all_are_led(world); }, 10'000'000));
  world.simulation.run_for(500'000);
  const auto give_all_to_7 = [&] {
    for (int tries = 0; tries < 100; ++tries) {
      bool all = true;
      for (GroupId group : world.group_ids) {
        const int leader = world.leader(group);
        all &= leader == 7;
        if (leader != 0 && leader != 7) world.host(leader).groups.at(group)->transfer_leader(NodeId(7));
      }
      if (all) return true;
      world.simulation.run_for(100'000);
    }
    return false;
  };
  ASSERT_TRUE(give_all_to_7());
  world.simulation.run_for(500'000);
  std::map<GroupId, int> changes;
  for (GroupId group : world.group_ids) changes[group] = world.host(11).machines.at(group)->role_changes;
  world.machine_of(11).pause();
  world.crash(7);
  world.restart(7);
  ASSERT_TRUE(give_all_to_7());
  world.machine_of(11).resume();
  world.simulation.run_for(2'000'000);
  for (GroupId group : world.group_ids) {
    EXPECT_EQ(world.host(11).groups.at(group)->leader(), NodeId(7));
    // It goes, and is there again.
    EXPECT_LE(world.host(11).machines.at(group)->role_changes - changes[group], 3) << group.value;
  }
}

// A machine that gives all of them no time is no reason for elections.
TEST(ManyGroups, NodesThatWereHeldUpTogetherDoNotGiveEachOtherUp) {
  World world(33);
  world.start_all(many_groups(3));
  ASSERT_TRUE(world.simulation.run_until([&] { return all_are_led(world); }, 10'000'000));
  world.simulation.run_for(1'000'000);
  std::map<int, int> changes;
  for (int id : world.ids()) changes[id] = world.host(id).node_changes;
  for (int id : world.ids()) world.machine_of(id).pause();
  world.simulation.run_for(3'000'000);
  for (int id : world.ids()) world.machine_of(id).resume();
  world.simulation.run_for(1'000'000);
  for (int id : world.ids()) EXPECT_EQ(world.host(id).node_changes, changes[id]) << id;
}

}  // namespace
}  // namespace kontiki::multiraft::test
