// A shard deals with a few groups at a time, so that heartbeats run in between. What comes of it must be what
// came of dealing with all at once.
#include "multiraft/peers/peer_changes.h"
#include "world.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <vector>

namespace kontiki::multiraft::test {
namespace {

std::vector<LogId> many_groups(std::uint64_t count) {
  std::vector<LogId> all;
  for (std::uint64_t id = 1; id <= count; ++id) all.emplace_back(id);
  return all;
}

bool all_are_led(World& world) {
  return std::ranges::all_of(world.log_ids, [&](LogId log_id) { return world.leader(log_id) != 0; });
}

TEST(PeerChanges, AreKeptUntilEveryGroupHasGotThem) {
  PeerChanges changes;
  const auto wait = [&](std::uint64_t log_id) { changes.wait(LogId(log_id)); };
  wait(1), wait(2);
  changes.add({.slot = NodeId(-2), .broker = NodeId(7), .up = false});
  EXPECT_EQ(changes.end(), 1u);
  changes.next_is_done();
  wait(1);  // 2 waits already
  changes.add({.slot = NodeId(-2), .broker = NodeId(7), .up = true});
  EXPECT_EQ(changes.next(), LogId(2));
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
  world.base_options.replicas_at_once = 2;
  world.start_all(many_groups(60));
  ASSERT_TRUE(world.simulation.run_until([&] { return all_are_led(world); }, 10'000'000));
  for (int round = 0; round < 3; ++round) {
    const int dead = world.ids()[static_cast<std::size_t>(round)];
    world.crash(dead);
    ASSERT_TRUE(world.simulation.run_until([&] { return all_are_led(world); }, 10'000'000)) << round;
    for (LogId log_id : world.log_ids)
      ASSERT_TRUE(world.propose(world.leader(log_id), log_id, "x")) << log_id.value;
    world.restart(dead);
    for (LogId log_id : world.log_ids)
      ASSERT_TRUE(world.wait_for_count(log_id, static_cast<std::uint64_t>(round) + 1)) << log_id.value;
  }
  for (LogId log_id : world.log_ids) world.expect_same_everywhere(log_id);
}

// It would give up a leader that it has only just heard of.
TEST(ManyGroups, EachHearsWhatBecameOfANodeBeforeWhatThatSaysNow) {
  World world(32);
  world.base_options.replicas_at_once = 1;
  world.start_all(many_groups(40));
  ASSERT_TRUE(world.simulation.run_until([&] { return all_are_led(world); }, 10'000'000));
  world.simulation.run_for(500'000);
  const auto give_all_to_7 = [&] {
    for (int tries = 0; tries < 100; ++tries) {
      bool all = true;
      for (LogId log_id : world.log_ids) {
        const int leader = world.leader(log_id);
        all &= leader == 7;
        if (leader != 0 && leader != 7) world.host(leader).replicas.at(log_id)->transfer_leader(NodeId(7));
      }
      if (all) return true;
      world.simulation.run_for(100'000);
    }
    return false;
  };
  ASSERT_TRUE(give_all_to_7());
  world.simulation.run_for(500'000);
  std::map<LogId, int> changes;
  for (LogId log_id : world.log_ids) changes[log_id] = world.host(11).machines.at(log_id)->role_changes;
  world.machine_of(11).pause();
  world.crash(7);
  world.restart(7);
  ASSERT_TRUE(give_all_to_7());
  world.machine_of(11).resume();
  world.simulation.run_for(2'000'000);
  for (LogId log_id : world.log_ids) {
    EXPECT_EQ(world.host(11).replicas.at(log_id)->leader(), NodeId(7));
    // It goes, and is there again.
    EXPECT_LE(world.host(11).machines.at(log_id)->role_changes - changes[log_id], 3) << log_id.value;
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
