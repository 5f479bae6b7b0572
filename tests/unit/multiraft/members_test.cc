// A group's replicas can be replaced, any number of them, while it is written to; whoever dies meanwhile.
#include "base/prng.h"
#include "moves.h"

#include <cstdlib>

namespace kontiki::multiraft::test {
namespace {

std::uint64_t seeds() {
  const char* text = std::getenv("KONTIKI_TEST_SEEDS");
  return text == nullptr ? 20 : std::strtoull(text, nullptr, 10);
}

// Logs are cut, and states saved, after little.
NodeOptions small_files() {
  NodeOptions options;
  options.storage.wal_file_bytes = 16 << 10;
  options.storage.wal_bytes_max = 64 << 10;
  options.storage.segment_bytes = 16 << 10;
  options.snapshot_bytes = 32 << 10;
  return options;
}

TEST(Members, OneTwoAndAllReplicasAreReplacedUnderLoad) {
  for (const auto& target :
       std::vector<std::vector<int>>{{2, 3, 4}, {3, 4, 5}, {4, 5, 6}, {1}, {1, 2, 3, 4, 5}}) {
    Moves moves(7);
    moves.world.wait_for_leader(kMoved);
    for (int i = 0; i < 20; ++i) moves.turn();
    moves.reassignment(target);
    EXPECT_TRUE(moves.run(500));
    for (int i = 0; i < 20; ++i) moves.turn();
    moves.expect_moved();
    EXPECT_GT(moves.acknowledged.size(), 100u);
  }
}

TEST(Members, ReplicasWithSlowDisksAreReplacedUnderLoad) {
  Moves moves(22);
  moves.world.wait_for_leader(kMoved);
  for (int id : moves.world.ids()) moves.world.machine_of(id).disk().set_sync_delay_us(150'000, 250'000);
  for (int i = 0; i < 50; ++i) moves.turn();
  moves.reassignment({2, 3, 4});
  EXPECT_TRUE(moves.run(500));
  moves.expect_moved();
}

TEST(Members, AMoveThereAndBackFindsEmptyMembersAgain) {
  Moves moves(8);
  moves.world.wait_for_leader(kMoved);
  for (int round = 0; round < 4; ++round) {
    moves.reassignment(round % 2 == 0 ? std::vector<int>{4, 5, 6} : std::vector<int>{1, 2, 3});
    EXPECT_TRUE(moves.run(500)) << "round " << round;
  }
  moves.expect_moved();
}

// Nobody waits for an election timeout: the leader that removes itself asks another to campaign.
TEST(Members, ALeaderThatRemovesItselfHandsItsLeadOver) {
  Moves moves(9);
  const int old_leader = moves.world.wait_for_leader(kMoved);
  std::vector<int> rest;
  for (int id : {1, 2, 3, 4})
    if (id != old_leader) rest.push_back(id);
  moves.reassignment(rest);
  ASSERT_TRUE(moves.world.simulation.run_until(
      [&] {
        moves.turn();
        return !moves.member(old_leader)->is_leader();
      },
      10'000'000));
  const std::int64_t gone_us = moves.world.simulation.now_us();
  const int leader = moves.world.wait_for_leader(kMoved);
  EXPECT_NE(leader, old_leader);
  EXPECT_LT(moves.world.simulation.now_us() - gone_us, 50'000);
  EXPECT_TRUE(moves.run(200));
  moves.expect_moved();
}

// Its followers know already that it is no member any more, and follow it until it is done.
TEST(Members, ALeaderThatDiesWhileItRemovesItselfIsReplaced) {
  Moves moves(18);
  const int old_leader = moves.world.wait_for_leader(kMoved);
  Configuration rest;
  rest.epoch = 1;
  for (int id : {1, 2, 3})
    if (id != old_leader) rest.voters.emplace_back(id);
  ASSERT_TRUE(moves.member(old_leader)->change_configuration(rest));
  const Replica& follower = *moves.member(rest.voters.front().value);
  ASSERT_TRUE(moves.world.simulation.run_until(
      [&] { return !follower.core().configuration().is_member(NodeId(old_leader)); }, 1'000'000));
  EXPECT_EQ(follower.leader(), NodeId(old_leader));
  moves.world.power_off(old_leader);
  moves.world.wait_for_leader(kMoved);
}

// It has not heard that it was removed, finds no leader, and asks for votes for as long as it lives.
TEST(Members, ARemovedMemberDisturbsNobody) {
  Moves moves(10);
  moves.keep_data = true;
  moves.world.wait_for_leader(kMoved);
  moves.reassignment({4, 5, 6});
  ASSERT_TRUE(moves.run(500));
  const int leader = moves.world.wait_for_leader(kMoved);
  const Term term = moves.member(leader)->term();
  for (int id : {1, 2, 3}) {
    moves.world.crash(id);
    moves.world.simulation.run_for(200'000);
    moves.world.restart(id);
  }
  for (int i = 0; i < 300; ++i) moves.turn();
  EXPECT_EQ(moves.leader(), leader);
  EXPECT_EQ(moves.member(leader)->term(), term);
  for (int id : {1, 2, 3}) EXPECT_FALSE(moves.member(id)->is_leader()) << "node " << id;
}

// Also one that was down when it became a member, which no broken connection tells of.
TEST(Members, ADeadNewReplicaIsWaitedForAndHoldsNothingUp) {
  Moves moves(11);
  moves.world.wait_for_leader(kMoved);
  moves.world.crash(4);
  moves.reassignment({2, 3, 4});
  EXPECT_FALSE(moves.run(200));
  EXPECT_EQ(moves.configuration()->voters.size(), 3u) << "promoted before it had caught up";
  EXPECT_TRUE(moves.configuration()->outgoing.empty());
  const std::size_t acknowledged = moves.acknowledged.size();
  for (int i = 0; i < 20; ++i) moves.turn();
  EXPECT_GT(moves.acknowledged.size(), acknowledged + 30);
  moves.world.restart(4);
  EXPECT_TRUE(moves.run(500));
  moves.expect_moved();
}

// With the other one they would be a majority of two, and nobody could refill one that was emptied.
TEST(Members, ReplicasThatStayAreWaitedForAndHoldNothingUp) {
  for (const bool is_emptied : {false, true}) {
    Moves moves(23);
    const int leader = moves.world.wait_for_leader(kMoved);
    const int staying = leader == 3 ? 2 : 3;
    const int other = 6 - leader - staying;
    moves.world.crash(staying);
    if (is_emptied) {
      ASSERT_TRUE(moves.world.machine_of(staying).disk().remove_all("/data"));
    }
    moves.reassignment({other, staying});
    EXPECT_FALSE(moves.run(200));
    const std::size_t before = moves.acknowledged.size();
    EXPECT_FALSE(moves.run(100));
    EXPECT_GT(moves.acknowledged.size(), before);
    moves.world.restart(staying);
    EXPECT_TRUE(moves.run(500));
    moves.expect_moved();
  }
}

// The core remembers who was down when it left, and nobody tells it of nodes that are no members.
TEST(Members, AReplicaThatWasDownWhenItLeftIsFilledWhenItComesBack) {
  Moves moves(16);
  moves.world.wait_for_leader(kMoved);
  moves.world.crash(5);
  moves.reassignment({3, 4, 5});
  EXPECT_FALSE(moves.run(50));
  ASSERT_TRUE(moves.configuration()->is_member(NodeId(4)));
  moves.world.crash(4);
  for (int i = 0; i < 20; ++i) moves.turn();
  moves.reassignment({1, 2, 3});
  ASSERT_TRUE(moves.run(200));
  moves.world.restart(4);
  moves.world.restart(5);
  for (int i = 0; i < 50; ++i) moves.turn();
  moves.reassignment({3, 4, 5});
  EXPECT_TRUE(moves.run(500));
  moves.expect_moved();
}

// Its data goes and it is added again, over a connection that stands all the time.
TEST(Members, AReplicaThatIsEmptiedWhileItIsFilledIsFilledAnew) {
  Moves moves(23);
  moves.world.wait_for_leader(kMoved);
  moves.world.crash(5);
  moves.reassignment({3, 4, 5});  // waits for 5
  for (int i = 0; i < 50; ++i) moves.turn();
  ASSERT_GT(moves.member(4)->core().last_index(), Index(100));
  moves.world.leave(4, kMoved);
  moves.world.simulation.run_for(10'000);
  moves.world.join(4, kMoved, Membership{moves.epoch, moves.known_term});
  for (int i = 0; i < 50; ++i) moves.turn();
  EXPECT_GT(moves.member(4)->core().last_index(), Index(200));
  moves.world.restart(5);
  EXPECT_TRUE(moves.run(500));
  moves.expect_moved();
}

// Leaders that did not know of its removal are refused, after a crash too.
TEST(Members, AnEmptyMemberStartsInTheTermOfItsSeat) {
  Moves moves(17);
  moves.world.wait_for_leader(kMoved);
  moves.world.join(4, kMoved, Membership{3, Term(9)});
  EXPECT_EQ(moves.member(4)->term(), Term(9));
  moves.world.simulation.run_for(100'000);
  moves.world.power_off(4);
  moves.world.restart(4);
  EXPECT_EQ(moves.member(4)->term(), Term(9));
  EXPECT_TRUE(moves.member(4)->core().last_index() == Index(0));
}

TEST(Members, AWithdrawnWishLeavesTheOldReplicas) {
  Moves moves(12);
  moves.world.wait_for_leader(kMoved);
  moves.world.crash(6);
  moves.reassignment({4, 5, 6});
  EXPECT_FALSE(moves.run(100));
  moves.reassignment({1, 2, 3});
  EXPECT_TRUE(moves.run(200));
  const Configuration* now = moves.configuration();
  ASSERT_NE(now, nullptr);
  EXPECT_EQ(now->voters, (std::vector<NodeId>{NodeId(1), NodeId(2), NodeId(3)}));
  EXPECT_TRUE(now->learners.empty());
  moves.world.restart(6);
  moves.expect_moved();
}

TEST(Members, AllNodesLosePowerBetweenTheTwoHalvesOfAChange) {
  int in_joint = 0;
  for (std::uint64_t seed = 1; seed <= seeds(); ++seed) {
    Moves moves(seed);
    moves.world.wait_for_leader(kMoved);
    for (int i = 0; i < 5; ++i) moves.turn();
    moves.reassignment({4, 5, 6});
    // Somebody has the first half; where exactly everybody is, the seed says.
    moves.world.simulation.run_until(
        [&] {
          moves.turn();
          for (int id : moves.world.ids())
            if (Replica* replica = moves.member(id);
                replica && !replica->core().configuration().outgoing.empty())
              return true;
          return moves.done;
        },
        5'000'000);
    if (!moves.done) ++in_joint;
    moves.world.simulation.run_for(static_cast<std::int64_t>(seed * 37 % 1500));
    for (int id : moves.world.ids()) moves.world.power_off(id);
    for (int id : moves.world.ids()) moves.world.restart(id);
    EXPECT_TRUE(moves.run(1000)) << "seed " << seed;
    moves.expect_moved();
    if (testing::Test::HasFailure()) FAIL() << "seed " << seed;
  }
  EXPECT_GT(in_joint, 0) << "the test never met the joint configuration";
}

TEST(Members, ChangesComeTrueWhoeverDiesAndWhenever) {
  for (std::uint64_t seed = 1; seed <= seeds(); ++seed) {
    Moves moves(1000 + seed);
    Prng prng(seed);
    moves.world.wait_for_leader(kMoved);
    for (int reassignment = 0; reassignment < 4; ++reassignment) {
      std::vector<int> ids = moves.world.ids();
      for (std::size_t i = ids.size() - 1; i > 0; --i) std::swap(ids[i], ids[prng.below(i + 1)]);
      ids.resize(3);
      std::sort(ids.begin(), ids.end());
      moves.reassignment(ids);
      for (int crash = 0; crash < 3; ++crash) {
        moves.run(static_cast<int>(prng.below(25)));
        moves.world.simulation.run_for(static_cast<std::int64_t>(prng.below(30'000)));
        const int leader = moves.leader();
        const int victim = prng.chance(1, 2) && leader != 0 ? leader : moves.world.ids()[prng.below(6)];
        if (!moves.world.is_running(victim)) continue;
        prng.chance(1, 2) ? moves.world.crash(victim) : moves.world.power_off(victim);
        for (int i = 0; i < static_cast<int>(prng.below(20)); ++i) moves.turn();
        moves.world.restart(victim);
      }
      if (prng.chance(1, 3)) continue;  // the next wish comes while this one is under way
      EXPECT_TRUE(moves.run(1000)) << "seed " << seed;
    }
    EXPECT_TRUE(moves.run(1000)) << "seed " << seed;
    moves.expect_moved();
    if (testing::Test::HasFailure()) FAIL() << "seed " << seed;
  }
}

// The configuration of a log that was cut stands beside the state in the snapshot, on those that had it from
// the leader too.
TEST(Members, TheMembersAreKnownWhenTheirEntriesWereCutAway) {
  Moves moves(14, {1, 2, 3, 4, 5, 6}, small_files());
  moves.payload_bytes = 1000;
  const auto cut = [&] {
    for (int id : moves.world.ids())
      if (Replica* replica = moves.member(id)) {
        replica->set_segment_bytes(16 << 10);
        replica->set_retention({.bytes = 64 << 10, .time_ms = -1});
      }
  };
  moves.world.wait_for_leader(kMoved);
  for (const auto& target : std::vector<std::vector<int>>{{2, 3, 4}, {4, 5, 6}, {1, 5, 6}}) {
    cut();
    for (int i = 0; i < 200; ++i) moves.turn();
    moves.reassignment(target);
    ASSERT_TRUE(moves.run(500));
    cut();
    const Index changed = moves.member(moves.world.wait_for_leader(kMoved))->core().configuration_index();
    for (int i = 0; i < 300; ++i) moves.turn();
    for (int id : target) ASSERT_GT(moves.member(id)->core().start_index(), changed) << "the log was not cut";
    for (int id : moves.world.ids()) moves.world.power_off(id);
    for (int id : moves.world.ids()) moves.world.restart(id);
    for (int id : target) {
      const Configuration& found = moves.member(id)->core().configuration();
      EXPECT_EQ(found.voters, std::vector<NodeId>(target.begin(), target.end())) << "node " << id;
      EXPECT_EQ(found.epoch, moves.epoch);
    }
    moves.world.wait_for_leader(kMoved);
  }
}

// Its state came from the leader and is newer than what it has of the log. What it would save then lacks the
// members that stand in the entries yet to come.
TEST(Members, AReplicaThatIsBeingRefilledDoesNotForgetAChange) {
  Moves moves(19, {1, 2, 3, 4}, small_files());
  moves.payload_bytes = 50'000;
  const int leader = moves.world.wait_for_leader(kMoved);
  const int victim = leader == 1 ? 2 : 1;
  const Index had = moves.member(victim)->core().last_index();
  moves.world.crash(victim);
  const auto keep = [&](std::int64_t bytes) {
    for (int id : moves.world.ids())
      if (Replica* replica = moves.member(id)) {
        replica->set_segment_bytes(16 << 10);
        replica->set_retention({.bytes = bytes, .time_ms = -1});
      }
  };
  keep(64 << 10);
  for (int i = 0; i < 50; ++i) moves.turn();
  keep(-1);
  moves.reassignment({leader, victim, 4});
  ASSERT_TRUE(moves.run(500));
  for (int i = 0; i < 100; ++i) moves.turn();
  ASSERT_EQ(moves.leader(), leader);
  ASSERT_GT(moves.member(leader)->core().start_index(), had);
  const Index changed = moves.member(leader)->core().configuration_index();

  moves.world.base_options.upkeep_us = 100;
  moves.world.restart(victim);
  moves.member(victim)->set_segment_bytes(16 << 10);
  moves.member(victim)->set_retention({.bytes = 64 << 10, .time_ms = -1});
  ASSERT_TRUE(moves.world.simulation.run_until(
      [&] { return moves.member(victim)->core().start_index() > changed; }, 10'000'000));
  moves.world.simulation.run_for(100'000);
  moves.world.power_off(victim);
  moves.world.restart(victim);
  EXPECT_EQ(moves.member(victim)->core().configuration().voters,
            moves.member(leader)->core().configuration().voters);
}

TEST(Members, ADamagedReplicaHearsOfAllChangesAgain) {
  NodeOptions options;
  options.storage.wal_file_bytes = 8 << 10;
  options.storage.wal_bytes_max = 16 << 10;
  Moves moves(20, {1, 2, 3, 4}, options);
  moves.payload_bytes = 300;
  moves.world.wait_for_leader(kMoved);
  for (const auto& target : std::vector<std::vector<int>>{{1, 2, 4}, {1, 2, 3}}) {
    moves.reassignment(target);
    ASSERT_TRUE(moves.run(500));
    for (int i = 0; i < 50; ++i) moves.turn();
  }
  const int victim = moves.leader() == 1 ? 2 : 1;
  auto& disk = moves.world.machine_of(victim).disk();
  for (const std::string& path : disk.files())
    if (path.ends_with(".seg")) disk.flip_bit(path, disk.contents(path)->size() / 2, 3);
  // The others have another version of the entry, so only a refill helps.
  moves.world.change_copies = [](int, CopiesAnswer& answer) {
    answer.compacts = true;
    for (Entry& entry : answer.entries) entry.payload = Slice::copy_of("another version");
  };
  Replica& replica = *moves.member(victim);
  for (Offset at{0}; at < replica.next_offset();) {
    const auto read = replica.read_from_offset(at, 1);
    if (!read) break;
    at = read->back().header.next_offset();
  }
  ASSERT_TRUE(moves.world.simulation.run_until([&] { return replica.core().in_doubt(); }, 60'000'000));
  EXPECT_TRUE(moves.world.simulation.run_until([&] { return !replica.core().in_doubt(); }, 10'000'000));
  moves.expect_moved();
}

TEST(Members, ANewReplicaIsFilledNoFasterThanAllowed) {
  NodeOptions options;
  options.learner_bytes_per_second = 1 << 20;
  Moves moves(15, {1, 2, 3, 4}, options);
  moves.world.wait_for_leader(kMoved);
  moves.payload_bytes = 100'000;
  for (int i = 0; i < 15; ++i) moves.turn();  // 4.5 MB
  moves.payload_bytes = 0;
  const std::int64_t began_us = moves.world.simulation.now_us();
  moves.reassignment({2, 3, 4});
  const std::size_t acknowledged = moves.acknowledged.size();
  EXPECT_FALSE(moves.run(100)) << "within two seconds";
  EXPECT_GT(moves.acknowledged.size(), acknowledged + 200) << "the load waited for the new replica";
  EXPECT_TRUE(moves.run(500));
  EXPECT_LT(moves.world.simulation.now_us() - began_us, 8'000'000);
  moves.expect_moved();
}

TEST(Members, ANewReplicaIsFilledThoughMoreIsWrittenThanMayBeFilled) {
  NodeOptions options;
  options.learner_bytes_per_second = 1 << 20;
  Moves moves(21, {1, 2, 3, 4}, options);
  moves.world.wait_for_leader(kMoved);
  moves.payload_bytes = 20'000;  // 3 MB/s
  for (int i = 0; i < 50; ++i) moves.turn();
  moves.reassignment({2, 3, 4});
  EXPECT_TRUE(moves.run(500));
  moves.expect_moved();
}

}  // namespace
}  // namespace kontiki::multiraft::test
