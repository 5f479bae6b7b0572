// Entries that are not in segments yet keep to their bound in memory, whatever their size.
#include "world.h"

namespace kontiki::storage {
namespace {

struct TailMemory : testing::Test {
  static constexpr std::size_t kBound = 256u << 10;
  TailMemory() {
    world.options.wal_file_bytes = kBound / 4;
    world.options.wal_bytes_max = kBound;
    world.options.entry_memory_bytes = Options().entry_memory_bytes;
    world.open().create(kLog);
  }
  void write(int count, std::size_t bytes, bool commits = true) {
    for (int i = 0; i < count; ++i, ++last)
      world.store().append(
          kLog, std::vector{data_entry(last + 1, 1, static_cast<std::int64_t>(last), filler(bytes, last))});
    world.flush();
    if (commits) world.store().set_committed(kLog, Index(last));
    world.scheduler().run_for(50'000);
  }
  void rest(int seconds) {
    for (int i = 0; i < seconds; ++i) {
      world.store().upkeep();
      world.scheduler().run_for(1'000'000);
    }
  }

  World world;
  std::uint64_t last = 0;
};

TEST_F(TailMemory, SmallEntriesCountWithTheirOverhead) {
  for (int round = 0; round < 100; ++round) {
    write(50, 10);
    const std::uint64_t entries = world.store().stats().tail_bytes / 10;
    ASSERT_LE(entries * (10 + world.options.entry_memory_bytes), kBound + kBound / 8) << round;
  }
  EXPECT_EQ(all_entries(world.restart_machine(), kLog).size(), last);
}

TEST_F(TailMemory, EntriesLargerThanFilesLeaveWithoutFurtherWrites) {
  for (int round = 0; round < 20; ++round) write(1, 12'000);
  write(3, kBound);
  ASSERT_GT(world.store().stats().tail_memory_bytes, 3 * kBound);
  rest(2);
  EXPECT_LE(world.store().stats().tail_memory_bytes, kBound);
  EXPECT_EQ(all_entries(world.restart_machine(), kLog).size(), last);
}

TEST_F(TailMemory, UncommittedEntriesAreNotCopiedAgainAndAgain) {
  write(1, 10);
  write(3, kBound, false);
  rest(2);
  const auto flushed = world.store().stats().flushed_bytes;
  rest(5);
  EXPECT_LT(world.store().stats().flushed_bytes - flushed, kBound);
}

}  // namespace
}  // namespace kontiki::storage
