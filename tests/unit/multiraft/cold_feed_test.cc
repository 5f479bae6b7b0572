// A follower that is behind needs entries that only the disk has. The leader's shard does not wait for them.
#include "world.h"

#include <algorithm>
#include <cstdint>

namespace kontiki::multiraft::test {
namespace {

class ColdFeed : public testing::Test {
 protected:
  static constexpr std::uint64_t kLogs = 40;
  static constexpr std::uint64_t kEntries = 12;

  ColdFeed() {
    world.base_options.storage.wal_file_bytes = 128U << 10;
    world.base_options.storage.wal_bytes_max = 256U << 10;
    std::vector<LogId> ids;
    for (std::uint64_t i = 1; i <= kLogs; ++i) ids.emplace_back(i);
    world.start_all(ids);
    for (const LogId id : ids) world.wait_for_leader(id);
    world.crash(42);
    for (const LogId id : ids) world.wait_for_leader(id);
    for (std::uint64_t written = 1; written <= kEntries; ++written) {
      for (const LogId id : ids) EXPECT_TRUE(world.propose(world.leader(id), id, std::string(10'000, 'x')));
      for (const LogId id : ids) EXPECT_TRUE(world.wait_for_count(id, written));
    }
    world.simulation.run_for(3'000'000);
  }

  // Returns the loads of the two leaders' disks.
  std::uint64_t feed(std::uint64_t cold_numerator, std::uint64_t cold_denominator, std::int64_t within_us) {
    for (const int id : {7, 11}) world.machine_of(id).disk().set_cold(cold_numerator, cold_denominator);
    world.restart(42);
    const auto is_fed = [&] {
      return std::ranges::all_of(world.host(42).machines,
                                 [](const auto& machine) { return machine.second->count >= kEntries; });
    };
    EXPECT_TRUE(world.simulation.run_until(is_fed, within_us));
    return world.machine_of(7).disk().counters().loads + world.machine_of(11).disk().counters().loads;
  }

  World world{5, {7, 11, 42}, 1};
};

TEST_F(ColdFeed, AnotherThreadLoadsTheEntries) {
  EXPECT_GE(feed(1, 4, 2'000'000), kLogs);
}

TEST_F(ColdFeed, TheShardReadsByItselfIfLoadsAreOfNoUse) {
  EXPECT_GE(feed(1, 1, 20'000'000), 16 * kLogs);
}

}  // namespace
}  // namespace kontiki::multiraft::test
