// The large entries that a follower lacks pass the leader's page cache by. Each is read from the disk once.
#include "world.h"

#include <cstdint>
#include <string>

namespace kontiki::multiraft::test {
namespace {

class DirectFeed : public testing::Test {
 protected:
  static constexpr std::uint64_t kEntries = 40;

  // Returns the direct reads of the leader's disk.
  std::uint64_t feed(std::size_t entry_bytes) {
    world.base_options.storage.wal_file_bytes = 512U << 10;
    world.base_options.storage.wal_bytes_max = 1U << 20;
    world.start_all({kLog});
    world.wait_for_leader(kLog);
    world.crash(42);
    world.wait_for_leader(kLog);
    const int leader = world.leader(kLog);
    for (std::uint64_t written = 1; written <= kEntries; ++written) {
      EXPECT_TRUE(world.propose(leader, kLog, std::string(entry_bytes, static_cast<char>(written))));
      EXPECT_TRUE(world.wait_for_count(kLog, written));
    }
    world.simulation.run_for(3'000'000);
    world.machine_of(leader).disk().set_cold(1, 8);
    world.restart(42);
    EXPECT_TRUE(world.wait_for_count(kLog, kEntries));
    EXPECT_EQ(world.host(42).machines.at(kLog)->checksum, world.host(leader).machines.at(kLog)->checksum);
    return world.machine_of(leader).disk().counters().direct_reads;
  }

  World world{5, {7, 11, 42}, 1};
};

TEST_F(DirectFeed, EachLargeEntryIsReadOnce) {
  const std::uint64_t reads = feed(200'000);
  EXPECT_GE(reads, kEntries * 3 / 4);
  EXPECT_LE(reads, kEntries + 1);
}

TEST_F(DirectFeed, SmallerEntriesComeWithTheirNeighbours) {
  EXPECT_EQ(feed(70'000), 0U);
}

}  // namespace
}  // namespace kontiki::multiraft::test
