// The room that a log reserves for a file that grows fast.
#include "unit/storage/world.h"

#include <gtest/gtest.h>

namespace kontiki::storage {
namespace {

class WalRoom : public testing::Test {
 protected:
  static constexpr std::size_t kFileBytes = 4U << 20;
  static constexpr std::size_t kLargeBytes = 400'000;

  WalRoom() {
    world.options.wal_file_bytes = kFileBytes;
    world.open().create(kLog);
  }

  void flush_entries(int count, std::size_t bytes) {
    for (int i = 0; i < count; ++i, ++last) {
      const Entry entry = data_entry(last + 1, 1, static_cast<std::int64_t>(last), filler(bytes, last));
      world.store().append(kLog, std::span(&entry, 1));
      world.flush();
    }
  }
  const sim::SimDisk::Counters& counters() { return world.disk().counters(); }

  World world;
  std::uint64_t last = 0;
};

TEST_F(WalRoom, LargeFlushesReserveEachFileOnce) {
  flush_entries(5, kLargeBytes);
  EXPECT_EQ(counters().bytes_reserved, kFileBytes);
  EXPECT_EQ(counters().reserved_drops, 0U);
  flush_entries(10, kLargeBytes);
  EXPECT_EQ(counters().bytes_reserved, 2 * kFileBytes);
  EXPECT_EQ(counters().reserved_drops, 1U);
}

TEST_F(WalRoom, SmallFlushesReserveNothing) {
  flush_entries(100, 20'000);
  EXPECT_EQ(counters().bytes_reserved, 0U);
}

TEST_F(WalRoom, RareLargeFlushesReserveNothing) {
  for (int second = 0; second < 8; ++second) {
    flush_entries(1, kLargeBytes);
    world.store().upkeep();
  }
  EXPECT_EQ(counters().bytes_reserved, 0U);
}

TEST_F(WalRoom, ANearlyFullDiskKeepsItsRoom) {
  world.store().set_nearly_full(true);
  flush_entries(5, kLargeBytes);
  EXPECT_EQ(counters().bytes_reserved, 0U);
}

}  // namespace
}  // namespace kontiki::storage
