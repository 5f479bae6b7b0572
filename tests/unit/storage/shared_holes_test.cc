// Payloads of a few KiB are written once, too: their places stand together in the segment, and share a hole.
#include "unit/storage/world.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace kontiki::storage {
namespace {

class SharedHoles : public testing::Test {
 protected:
  static constexpr std::size_t kBatchBytes = 16'000;

  SharedHoles() {
    world.options.wal_file_bytes = 1U << 20;
    world.options.wal_bytes_max = 1U << 20;
  }
  // Every fifth entry is a command, and every third of those is large.
  static Entry entry_at(std::uint64_t index) {
    const auto offset = static_cast<std::int64_t>(index - 1 - (index - 1) / 5);
    if (index % 5 != 0) return data_entry(index, 1, offset, filler(kBatchBytes, index));
    return other_entry(index, 1, offset, EntryKind::kCommand,
                       filler(index % 3 == 0 ? kBatchBytes : 30, index));
  }
  void fill(std::uint64_t logs, std::uint64_t last) {
    Store& store = world.open();
    for (std::uint64_t log = 1; log <= logs; ++log) store.create(LogId(log));
    for (std::uint64_t index = 1; index <= last; ++index) {
      for (std::uint64_t log = 1; log <= logs; ++log) store.append(LogId(log), std::vector{entry_at(index)});
      world.flush();
      for (std::uint64_t log = 1; log <= logs; ++log) store.set_committed(LogId(log), Index(index));
    }
    world.settle();
  }
  void expect_each_offset_is_found(std::uint64_t last) {
    for (std::uint64_t index = last; index > 0; --index) {
      const Entry wanted = entry_at(index);
      if (wanted.header.kind != EntryKind::kData) continue;
      const auto read = world.store().read_from_offset(LogId(1), wanted.header.base_offset, Index(last), 1);
      ASSERT_TRUE(read.has_value()) << read.error().message;
      ASSERT_EQ(read->at(0).payload.text(), wanted.payload.text()) << index;
    }
  }

  World world;
};

TEST_F(SharedHoles, BatchesOfJavasDefaultSizeAreWrittenOnce) {
  fill(2, 300);
  EXPECT_GT(world.store().stats().kept_files, 4U);
  EXPECT_LT(world.disk().counters().bytes_written, world.store().stats().flushed_bytes * 11 / 10);
  expect_each_offset_is_found(300);
}

TEST_F(SharedHoles, ASegmentIsAsLongAsIfItHeldItsPayloads) {
  fill(1, 300);
  const Index in_memory = world.store().first_in_memory(LogId(1));
  ASSERT_GT(in_memory, Index(100));
  std::uint64_t bytes = 64;
  for (std::uint64_t index = 1; index <= 300; ++index)
    bytes += entry_at(index).payload.size() + (Index(index) < in_memory ? 48 : 0);
  EXPECT_EQ(world.store().size_bytes(LogId(1)), bytes);
}

TEST_F(SharedHoles, EntriesAreFoundAfterAPowerLossAndWithoutAnIndex) {
  fill(1, 300);
  world.restart_machine();
  expect_each_offset_is_found(300);
  world.stop();
  for (const std::string& path : world.disk().files()) {
    if (!path.ends_with(".idx")) continue;
    ASSERT_TRUE(world.disk().remove(path).has_value());
  }
  world.open();
  expect_each_offset_is_found(300);
}

TEST_F(SharedHoles, AStartKnowsTheBytesOfCommandsInCompleteSegments) {
  world.options.segment_bytes = 300'000;
  fill(1, 300);
  const std::uint64_t before = world.store().size_bytes(LogId(1), Counted::kWithoutCommands);
  ASSERT_LT(before + 200'000, world.store().size_bytes(LogId(1)));
  const std::uint64_t after = world.restart_machine().size_bytes(LogId(1), Counted::kWithoutCommands);
  EXPECT_NEAR(static_cast<double>(after), static_cast<double>(before), 10'000);
}

TEST_F(SharedHoles, SmallPayloadsOfManyLogsGoToTheirSegments) {
  fill(24, 12);
  EXPECT_GT(world.store().first_in_memory(LogId(1)), Index(1));
  EXPECT_EQ(world.store().stats().kept_files, 0U);
}

}  // namespace
}  // namespace kontiki::storage
