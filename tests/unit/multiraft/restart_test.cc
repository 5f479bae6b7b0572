// What a member said before it was switched off binds it afterwards.
#include "world.h"

namespace kontiki::multiraft::test {
namespace {

TEST(Restart, TermAndVoteAreKnownAgain) {
  World world(21);
  world.start_all({kLog});
  const int leader = world.wait_for_leader(kLog);
  ASSERT_TRUE(world.propose(leader, kLog, "x"));
  ASSERT_TRUE(world.wait_for_count(kLog, 1));
  int votes = 0;
  for (const int id : {7, 11, 42}) {
    const HardState before = world.host(id).replicas.at(kLog)->core().hard_state();
    votes += before.voted_for == NodeId(leader) ? 1 : 0;
    world.power_off(id);
    world.restart(id);
    EXPECT_EQ(world.host(id).replicas.at(kLog)->core().hard_state(), before) << "node " << id;
  }
  EXPECT_GE(votes, 2) << "or there was nothing to forget";
}

// Its only replica has saved its state, and is down.
class SavedState : public testing::Test {
 protected:
  static constexpr std::uint64_t kEntries = 300;
  void SetUp() override {
    world.base_options.storage.wal_file_bytes = 16 << 10;
    world.base_options.storage.wal_bytes_max = 32 << 10;
    world.base_options.snapshot_bytes = 32 << 10;
    world.start_all({kLog});
    ASSERT_EQ(world.wait_for_leader(kLog), 7);
    world.host(7).replicas.at(kLog)->set_segment_bytes(16 << 10);
    for (std::uint64_t i = 1; i <= kEntries; ++i) {
      ASSERT_TRUE(world.propose(7, kLog, std::string(1000, 'x')));
      ASSERT_TRUE(world.wait_for_count(kLog, i));
    }
    world.simulation.run_for(3'000'000);
    world.crash(7);
    for (const std::string& path : disk.files())
      if (path.ends_with("/snapshot")) snapshot = path;
    ASSERT_NE(snapshot, "");
  }
  World world{22, {7}};
  sim::SimDisk& disk = world.machine_of(7).disk();
  std::string snapshot;
};

// There is no peer who could repair it.
TEST_F(SavedState, IsMadeAnewFromAWholeLogIfItIsDamaged) {
  ASSERT_TRUE(disk.flip_bit(snapshot, 70, 3));
  world.restart(7);
  EXPECT_FALSE(world.host(7).replicas.at(kLog)->core().in_doubt());
  EXPECT_EQ(world.wait_for_leader(kLog), 7);
  EXPECT_TRUE(world.wait_for_count(kLog, kEntries));
}

// A disk that was full has no room for another snapshot before something goes.
TEST_F(SavedState, LetsTheLogBeCutAfterARestart) {
  const Slice before = *disk.contents(snapshot);
  world.restart(7);
  Replica* replica = world.host(7).replicas.at(kLog);
  replica->set_retention({.bytes = 200 << 10, .time_ms = -1});
  ASSERT_TRUE(world.simulation.run_until([&] { return replica->log_start().index > Index(0); }, 5'000'000));
  EXPECT_EQ(disk.contents(snapshot)->text(), before.text()) << "another one was written first";
  // What the log was cut for is durable.
  world.power_off(7);
  world.restart(7);
  ASSERT_TRUE(world.wait_for_count(kLog, 300));
}

}  // namespace
}  // namespace kontiki::multiraft::test
