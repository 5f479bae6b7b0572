// The room of a removed log, and of one whose retention was lowered, goes back soon, whichever files hold it.
#include "unit/storage/world.h"

#include <gtest/gtest.h>

#include <vector>

namespace kontiki::storage {
namespace {

class GivenBackTest : public testing::Test {
 protected:
  static constexpr LogId kGoes{1}, kStays{2};
  static constexpr std::size_t kBytes = 40'000;
  static constexpr std::uint64_t kEntries = 250;  // two fifths belong to the log that goes

  void fill(std::size_t wal_bytes_max) {
    world.options.wal_file_bytes = 1u << 20;
    world.options.wal_bytes_max = wal_bytes_max;
    // The simulated disk counts the holes that a move to segments leaves for kept payloads.
    world.options.kept_payload_bytes_min = wal_bytes_max > kEntries * kBytes ? 2 * kBytes : 4096;
    world.options.segment_bytes = 1u << 20;
    world.open().create(kGoes);
    world.store().create(kStays);
    for (std::uint64_t i = 0; i < kEntries; ++i) append(i % 5 < 2 ? kGoes : kStays, kBytes);
    upkeep(1);
    before = world.disk().bytes_used();
  }
  void append(LogId id, std::size_t bytes) {
    const std::uint64_t index = world.store().last(id).value + 1;
    world.store().append(
        id, std::vector{data_entry(index, 1, static_cast<std::int64_t>(index) - 1, filler(bytes, index))});
    world.flush();
    world.store().set_committed(id, Index(index));
  }
  void upkeep(int seconds) {
    for (; seconds > 0; --seconds) {
      world.store().upkeep();
      world.scheduler().run_for(1'000'000);
    }
  }
  void expect_given_back() {
    world.flush();
    upkeep(10);
    EXPECT_LT(world.disk().bytes_used(), before - kEntries * kBytes / 3);
    const auto entries = all_entries(world.restart_machine(), kStays);
    ASSERT_EQ(entries.size(), kEntries * 3 / 5);
    for (const Entry& entry : entries)
      ASSERT_EQ(entry.payload.text(), filler(kBytes, entry.header.index.value));
  }
  void lower_retention() {
    world.store().give_back_soon(kGoes);
    world.store().retain(kGoes, {.time_ms = 1}, 1'000'000, world.store().last(kGoes));
  }

  World world;
  std::uint64_t before = 0;
};

TEST_F(GivenBackTest, ARemovedLogLeavesTheKeptFiles) {
  fill(1u << 20);
  world.store().remove(kGoes);
  expect_given_back();
}

TEST_F(GivenBackTest, ARemovedLogLeavesTheKeptFilesAfterARestart) {
  fill(1u << 20);
  world.store().remove(kGoes);
  world.flush();
  world.restart_process().set_committed(kStays, Index(kEntries));
  world.store().set_nearly_full(true);
  expect_given_back();
}

TEST_F(GivenBackTest, ARemovedLogLeavesTheWriteAheadLog) {
  fill(64u << 20);
  world.store().remove(kGoes);
  expect_given_back();
}

TEST_F(GivenBackTest, LoweredRetentionLeavesTheKeptFiles) {
  fill(1u << 20);
  lower_retention();
  expect_given_back();
}

TEST_F(GivenBackTest, LoweredRetentionLeavesTheWriteAheadLog) {
  fill(64u << 20);
  lower_retention();
  expect_given_back();
}

TEST_F(GivenBackTest, TheWriteAheadLogDoesNotGrowOnANearlyFullDisk) {
  fill(64u << 20);
  const std::uint64_t had = world.store().stats().wal_bytes;
  world.store().set_nearly_full(true);
  for (std::uint64_t i = 0; i < kEntries; ++i) append(kStays, kBytes);
  EXPECT_LT(world.store().stats().wal_bytes, had + 2 * world.options.wal_file_bytes);
}

}  // namespace
}  // namespace kontiki::storage
