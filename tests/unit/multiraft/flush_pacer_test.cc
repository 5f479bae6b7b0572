// A shard spaces its flushes only while it has many entries and waits for a core.
#include "multiraft/flush_pacer.h"

#include "world.h"

#include <cstdint>

namespace kontiki::multiraft::test {
namespace {

class PacedFlushes : public testing::Test {
 protected:
  static constexpr std::int64_t kLoadUs = 300'000;
  static constexpr std::size_t kMany = 8;

  PacedFlushes() {
    world.base_options.paced_entries_min = kMany;
    world.start_all({kLog});
    leader = world.wait_for_leader(kLog);
    world.machine_of(leader).disk().set_sync_delay_us(100, 100);
    world.simulation.run_for(1'000'000);
  }

  // Proposes so many entries in each millisecond. Returns the leader's flushes.
  std::uint64_t flushes_with(std::size_t entries, std::int64_t wait_percent) {
    world.machine_of(leader).clock().set_core_wait_percent(wait_percent);
    const auto flushes = [&] { return world.host(leader).node->shard(0).storage_stats().flushes; };
    const std::uint64_t before = flushes();
    for (std::int64_t us = 0; us < kLoadUs; us += 1000) {
      world.simulation.run_for(1000);
      for (std::size_t i = 0; i < entries; ++i, ++count) EXPECT_TRUE(world.propose(leader, kLog, "x"));
    }
    return flushes() - before;
  }

  World world{5, {7, 11, 42}, 1};
  int leader = 0;
  std::uint64_t count = 0;
};

TEST_F(PacedFlushes, AShardThatGetsItsCoreFlushesAtOnce) {
  EXPECT_GE(flushes_with(kMany, 0), 295U);
  EXPECT_GE(flushes_with(kMany, 45), 295U);
}

TEST_F(PacedFlushes, FewEntriesNeverWait) {
  EXPECT_GE(flushes_with(kMany - 1, 90), 295U);
}

TEST_F(PacedFlushes, ThePausesGrowToTheirBoundAndEndWithTheShortage) {
  const std::uint64_t paced = flushes_with(kMany, 90);
  EXPECT_GE(paced, kLoadUs / FlushPacer::kPauseUsMax);
  EXPECT_LE(paced, kLoadUs / FlushPacer::kPauseUsMax + 6);
  EXPECT_GE(flushes_with(kMany, 0), 270U);
  EXPECT_TRUE(world.wait_for_count(kLog, count));
  world.expect_same_everywhere(kLog);
}

TEST_F(PacedFlushes, TheLastEntriesNeedNoFurtherEvent) {
  for (int round = 0; round < 5; ++round) {
    flushes_with(kMany, 90);
    world.simulation.run_for(FlushPacer::kPauseUsMax + 500);
    const raft::Core& core = world.host(leader).replicas.at(kLog)->core();
    EXPECT_EQ(core.persisted(), core.last_index());
  }
}

}  // namespace
}  // namespace kontiki::multiraft::test
