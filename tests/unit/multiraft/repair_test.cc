// Damaged data, and data that is gone: found, never served, never used to vote, and replaced by the peers.
// docs/design/consensus.md has the reasons.
#include "unit/multiraft/world.h"

namespace kontiki::multiraft::test {
namespace {

class Repair : public testing::Test {
 protected:
  void SetUp() override {
    world.base_options.storage.wal_file_bytes = 8u << 10;
    world.base_options.storage.wal_bytes_max = 16u << 10;
    world.start_all({kLog});
    write(100);
  }
  void write(int count) {
    const int leader = world.wait_for_leader(kLog);
    ASSERT_NE(leader, 0);
    for (int i = 0; i < count; ++i) {
      ASSERT_TRUE(world.propose(leader, kLog, std::string(300, 'a') + std::to_string(++written)));
      if (i % 10 == 9) {
        ASSERT_TRUE(world.wait_for_count(kLog, written));
      }
    }
    ASSERT_TRUE(world.wait_for_count(kLog, written));
    world.simulation.run_for(3'000'000);  // seals, and moves to segments
  }
  int follower() {
    const int leader = world.wait_for_leader(kLog);
    return leader == 7 ? 11 : 7;
  }
  bool wait_repaired() {
    return world.simulation.run_until(
        [&] {
          for (auto& [id, host] : world.hosts) {
            if (host->replicas.at(kLog)->core().in_doubt()) return false;
            if (host->machines.at(kLog)->count < written) return false;
          }
          return world.leader(kLog) != 0;
        },
        90'000'000);  // who is needed at first has its turn to leave within a minute
  }
  void expect_whole() {
    ASSERT_TRUE(wait_repaired());
    write(10);
    world.expect_same_everywhere(kLog);
    for (auto& [id, host] : world.hosts) EXPECT_EQ(host->machines.at(kLog)->count, written) << id;
  }
  // The first file of the node's shard whose path holds `part`.
  std::string file(int id, const std::string& part) {
    const std::string shard = "/data/shard-" + std::to_string(kLog.value % 2) + "/";
    for (const auto& path : world.machine_of(id).disk().files())
      if (path.starts_with(shard) && path.find(part) != std::string::npos) return path;
    ADD_FAILURE() << "no file with " << part;
    return "";
  }
  // Of three.
  void damage_two(const std::string& part) {
    for (int id : {7, 11}) {
      world.crash(id);
      ASSERT_TRUE(world.machine_of(id).disk().flip_bit(file(id, part), 100, 3));
    }
    for (int id : {7, 11}) world.restart(id);
  }
  bool can_read_all(int id) {
    Replica* replica = world.host(id).replicas.at(kLog);
    for (Offset at{0}; at < replica->next_offset();) {
      const auto read = replica->read_from_offset(at, 1 << 20);
      if (!read || read->empty()) return false;
      at = read->back().header.next_offset();
    }
    return true;
  }
  bool has_set_aside(int id) {
    for (const auto& path : world.machine_of(id).disk().files())
      if (path.find("damaged") != std::string::npos) return true;
    return false;
  }

  World world{31};
  std::uint64_t written = 0;
};

TEST_F(Repair, AFlippedBitInAnyFileOfAFollowerIsRepairedByThePeers) {
  for (const char* part : {".wal", ".seg", "/store"}) {
    SCOPED_TRACE(part);
    const int victim = follower();
    world.crash(victim);
    const std::string path = file(victim, part);
    ASSERT_TRUE(world.machine_of(victim).disk().flip_bit(
        path, 100 % world.machine_of(victim).disk().contents(path)->size(), 3));
    world.restart(victim);
    expect_whole();
  }
}

TEST_F(Repair, WhatTheDeviceOfAFollowerDoesNotGiveAnyMoreIsRepairedByThePeers) {
  for (const char* part : {".wal", ".seg", "/store"}) {
    SCOPED_TRACE(part);
    const int victim = follower();
    world.crash(victim);
    ASSERT_TRUE(world.machine_of(victim).disk().make_unreadable(file(victim, part), 20, 1));
    world.restart(victim);
    // The headers of the write-ahead log name the store, too. A segment can do without its header.
    EXPECT_EQ(world.host(victim).replicas.at(kLog)->core().in_doubt(), part == std::string(".wal"));
    expect_whole();
    // A store that replaced another is not given up for this.
    world.host(victim).node->shard(kLog.value % 2).replicas_complete();
    ASSERT_TRUE(world.simulation.run_until([&] { return !has_set_aside(victim); }, 5'000'000));
    world.simulation.run_for(1'000'000);  // its files go beside the shard
  }
}

TEST_F(Repair, WhatIsDamagedWhileTheNodeRunsIsFoundWhenItIsReadAndRepaired) {
  const int leader = world.wait_for_leader(kLog);
  const int victim = follower();
  world.crash(victim);
  write(100);
  const std::string path = file(leader, ".seg");
  ASSERT_TRUE(world.machine_of(leader).disk().flip_bit(
      path, world.machine_of(leader).disk().contents(path)->size() / 2, 3));
  // The node that is back needs what is damaged, unless it takes it from another.
  world.restart(victim, Origin::kLost);
  expect_whole();
}

// Another replica is being filled, for which the leader's old log is read: it may find a lost sector then,
// and if it left as well, nobody could be elected ever again.
TEST_F(Repair, WhoCannotBeMissedStaysWithWhatItHasUntilTheOthersAreWhole) {
  const int leader = world.wait_for_leader(kLog);
  const int victim = follower();
  world.crash(victim);
  ASSERT_TRUE(world.machine_of(victim).disk().remove_all("/data"));
  ASSERT_TRUE(world.machine_of(leader).disk().make_unreadable(file(leader, ".seg"), 100, 1));
  world.restart(victim, Origin::kLost);
  world.simulation.run_for(15'000'000);
  EXPECT_FALSE(world.host(leader).replicas.at(kLog)->core().in_doubt());
  expect_whole();
  EXPECT_TRUE(can_read_all(leader));
}

// The state is in memory: nobody has to be repaired for that.
TEST_F(Repair, ASnapshotThatIsLostIsWrittenAnew) {
  for (auto& [id, host] : world.hosts) {
    host->replicas.at(kLog)->set_segment_bytes(8 << 10);
    host->replicas.at(kLog)->set_retention({.bytes = 16 << 10, .time_ms = -1});
  }
  write(200);
  const int leader = world.wait_for_leader(kLog);
  const int victim = follower();
  const Replica* replica = world.host(leader).replicas.at(kLog);
  ASSERT_GT(replica->log_start().index, Index(0));
  world.crash(victim);
  ASSERT_TRUE(world.machine_of(victim).disk().remove_all("/data"));
  ASSERT_TRUE(world.machine_of(leader).disk().flip_bit(file(leader, "/snapshot"), 70, 3));
  world.restart(victim);
  ASSERT_TRUE(wait_repaired());
  EXPECT_EQ(world.leader(kLog), leader);
  expect_whole();
  world.power_off(leader);
  world.restart(leader);
  EXPECT_FALSE(world.host(leader).replicas.at(kLog)->core().in_doubt());
}

TEST_F(Repair, ADeviceThatStumblesNowAndThenHasLostNothing) {
  const int leader = world.wait_for_leader(kLog);
  Replica* replica = world.host(leader).replicas.at(kLog);
  for (int times = 0; times < 3; ++times) {
    world.machine_of(leader).disk().fail_nth(sim::DiskOp::kRead, 1, env::DiskError::kUnreadable, ".seg");
    EXPECT_FALSE(replica->read_from_offset(Offset(0), 1));
    EXPECT_TRUE(replica->read_from_offset(Offset(0), 1));
    world.simulation.run_for(700'000'000);
  }
  EXPECT_TRUE(replica->is_leader());
}

TEST_F(Repair, ANodeWithAnEmptyDiskIsFilledAndVotesOnlyThen) {
  const int victim = follower();
  world.crash(victim);
  ASSERT_TRUE(world.machine_of(victim).disk().remove_all("/data"));
  const int leader = world.leader(kLog);
  world.restart(victim);
  EXPECT_TRUE(world.host(victim).replicas.at(kLog)->core().in_doubt());
  // The one that could vote with it is gone: nobody is elected by what it forgot.
  const int other = 7 + 11 + 42 - leader - victim;
  world.crash(leader);
  world.simulation.run_for(10'000'000);
  EXPECT_TRUE(world.host(victim).replicas.at(kLog)->core().in_doubt());
  EXPECT_FALSE(world.host(other).replicas.at(kLog)->is_leader());
  world.restart(leader);
  expect_whole();
}

TEST_F(Repair, WhatWasSetAsideGoesWhenItIsReplacedAndNotBefore) {
  const int victim = follower();
  world.crash(victim);
  ASSERT_TRUE(world.machine_of(victim).disk().flip_bit(file(victim, ".wal"), 100, 3));
  world.restart(victim);
  EXPECT_TRUE(has_set_aside(victim));
  Shard& shard = world.host(victim).node->shard(kLog.value % 2);
  ASSERT_TRUE(wait_repaired());
  world.simulation.run_for(3'000'000);
  EXPECT_TRUE(has_set_aside(victim)) << "groups that are not created yet may need it";
  shard.replicas_complete();
  world.simulation.run_for(3'000'000);
  EXPECT_FALSE(has_set_aside(victim));
}

// As when the disk does not read for a moment: the group is started later, and may be in doubt.
TEST_F(Repair, WhatWasSetAsideStaysWhileAGroupIsNotStarted) {
  const int victim = follower();
  std::vector<int> others = {7, 11, 42};
  std::erase(others, victim);
  for (int id : {7, 11, 42}) world.crash(id);
  ASSERT_TRUE(world.machine_of(victim).disk().flip_bit(file(victim, ".wal"), 100, 3));
  world.restart(victim);
  world.simulation.run_for(1'000'000);
  world.crash(victim);
  const auto membership = world.memberships[kLog].extract(victim).mapped();
  world.restart(victim);
  Shard& shard = world.host(victim).node->shard(kLog.value % 2);
  ASSERT_EQ(shard.orphans(), std::vector{kLog});
  shard.replicas_complete();
  world.simulation.run_for(3'000'000);
  EXPECT_TRUE(has_set_aside(victim));

  world.join(victim, kLog, membership);
  for (int id : others) world.restart(id);
  ASSERT_TRUE(wait_repaired());
  world.simulation.run_for(3'000'000);
  EXPECT_FALSE(has_set_aside(victim));
}

TEST_F(Repair, AGroupWithAMajorityDamagedStopsAndKeepsWhatThereIs) {
  damage_two(".wal");
  world.simulation.run_for(20'000'000);
  EXPECT_EQ(world.leader(kLog), 0);
  for (int id : {7, 11}) {
    EXPECT_TRUE(world.host(id).replicas.at(kLog)->core().in_doubt());
    EXPECT_TRUE(has_set_aside(id));
  }
  EXPECT_EQ(world.host(42).machines.at(kLog)->count, written);
}

// What they promised is in their logs all the same, so the third is elected, and fills them one by one.
TEST_F(Repair, AMajorityThatHasLostOldEntriesIsRepairedByTheRest) {
  damage_two(".seg");
  expect_whole();
  for (int id : {7, 11}) EXPECT_TRUE(can_read_all(id)) << id;
}

// Every file of a random minority, at any byte, over and over, with crashes at any moment of the repair.
TEST_F(Repair, NothingIsLostWhileOneNodeAfterTheOtherIsDamaged) {
  Prng prng(77);
  for (int round = 0; round < 12; ++round) {
    const int victim = std::array{7, 11, 42}[prng.below(3)];
    world.power_off(victim);
    auto& disk = world.machine_of(victim).disk();
    if (prng.chance(1, 4)) {
      (void)disk.remove_all("/data");
    } else {
      const auto files = disk.files();
      const std::string& path = files[prng.below(files.size())];
      const auto size = disk.contents(path)->size();
      // The very end of the log cannot be told from a torn one; see docs/format/wal.md.
      if (size > 0) disk.flip_bit(path, prng.below(size * 3 / 4 + 1), static_cast<unsigned>(prng.below(8)));
    }
    world.restart(victim);
    if (prng.chance(1, 2)) {
      world.simulation.run_for(static_cast<std::int64_t>(prng.below(600'000)));
      world.power_off(victim);
      world.restart(victim);
    }
    SCOPED_TRACE(round);
    expect_whole();
    if (HasFatalFailure()) return;
  }
}

}  // namespace
}  // namespace kontiki::multiraft::test
