// A node that returns gets the entries of all replicas of a shard through one small window.
#include "multiraft/catch_up_window.h"

#include "world.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

namespace kontiki::multiraft::test {
namespace {

TEST(CatchUpRoom, AMessageWithoutAnAnswerLeavesInTime) {
  CatchUpWindow window(100);
  const auto never = [](const CatchUpWindow::Sent&) { return false; };
  window.add({kLog, Index(1), 100, {}});
  EXPECT_FALSE(window.admit(kLog, {}));
  window.release({.us = CatchUpWindow::kSentUsMax - 1}, never);
  EXPECT_FALSE(window.has_next({}));
  window.release({.us = CatchUpWindow::kSentUsMax}, never);
  EXPECT_TRUE(window.has_next({}));
}

TEST(CatchUpRoom, ItGrowsFasterThanProducersWrite) {
  CatchUpWindow window(100);
  window.add({kLog, Index(1), 500, {.proposed_bytes = 1000}});
  EXPECT_FALSE(window.admit(kLog, {.proposed_bytes = 1200}));
  EXPECT_TRUE(window.has_next({.proposed_bytes = 1201}));
}

TEST(CatchUpRoom, ReplicasTakeTurns) {
  CatchUpWindow window(100);
  window.add({LogId(1), Index(1), 100, {}});
  for (const std::uint64_t log : {2, 3, 2}) EXPECT_FALSE(window.admit(LogId(log), {}));
  window.release({}, [](const CatchUpWindow::Sent&) { return true; });
  EXPECT_FALSE(window.admit(LogId(1), {}));
  for (const std::uint64_t log : {2, 3, 1}) {
    ASSERT_TRUE(window.has_next({}));
    EXPECT_EQ(window.next(), LogId(log));
    EXPECT_TRUE(window.admit(LogId(log), {}));
  }
  EXPECT_TRUE(window.is_idle());
}

class CatchUp : public testing::Test {
 protected:
  static constexpr std::uint64_t kEntries = 10;
  static constexpr std::size_t kEntryBytes = 600'000;  // a message has one

  CatchUp() {
    world.base_options.catch_up_bytes_max = 2 * kEntryBytes;
    world.start_all({LogId(1), LogId(2), LogId(3), LogId(4), LogId(5)});
    world.simulation.run_for(2'000'000);
    world.crash(42);
    for (const LogId log : world.log_ids) {
      const int leader = world.wait_for_leader(log);
      for (std::uint64_t i = 0; i < kEntries; ++i)
        EXPECT_TRUE(world.propose(leader, log, std::string(kEntryBytes, static_cast<char>(i))));
      EXPECT_TRUE(world.wait_for_count(log, kEntries));
    }
    world.restart(42);
    world.machine_of(42).disk().set_sync_delay_us(10'000, 10'000);
    EXPECT_TRUE(world.simulation.run_until([&] { return unflushed() > 0; }, 5'000'000));
  }

  std::uint64_t unflushed() {
    std::uint64_t entries = 0;
    for (const auto& [log, replica] : world.host(42).replicas)
      entries += replica->core().last_index() - replica->core().persisted();
    return entries;
  }
  bool is_filled() {
    return std::ranges::all_of(world.host(42).machines,
                               [](const auto& one) { return one.second->count >= kEntries; });
  }

  World world{5, {7, 11, 42}, 1};
};

TEST_F(CatchUp, FewEntriesAreUnderWayAndEachAnswerBringsTheNext) {
  std::uint64_t most = 0;
  const auto look = [&] {
    most = std::max(most, unflushed());
    return is_filled();
  };
  EXPECT_TRUE(world.simulation.run_until(look, 1'000'000));
  EXPECT_LE(most, 8U) << "two entries of each leader, and the openings of their terms";
  for (const LogId log : world.log_ids) world.expect_same_everywhere(log);
}

TEST_F(CatchUp, ItGoesOnAfterBrokenLinksARemovedReplicaAndALostLeader) {
  world.simulation.network().break_connections(World::name(7), World::name(42));
  for (const int id : world.ids()) world.leave(id, LogId(5));
  world.simulation.run_for(50'000);
  world.crash(11);
  EXPECT_TRUE(world.simulation.run_until([&] { return is_filled(); }, 10'000'000));
  EXPECT_TRUE(world.propose(world.wait_for_leader(LogId(1)), LogId(1), "needs the third node"));
  EXPECT_TRUE(world.wait_for_count(LogId(1), kEntries + 1));
  for (const LogId log : world.log_ids) world.expect_same_everywhere(log);
}

}  // namespace
}  // namespace kontiki::multiraft::test
