// Under a steady load, the kept files that retention has emptied become the next files of the write-ahead log.
#include "unit/storage/world.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace kontiki::storage {
namespace {

class ReusedFiles : public testing::Test {
 protected:
  static constexpr std::size_t kPayloadBytes = 20'000;

  ReusedFiles() {
    world.options.wal_file_bytes = 64U << 10;
    world.options.wal_bytes_max = 128U << 10;
    world.options.segment_bytes = 256U << 10;
    world.open().create(kLog);
  }

  void append() {
    ++last;
    world.store().append(kLog, std::vector{data_entry(last, 1, static_cast<std::int64_t>(last - 1),
                                                      filler(kPayloadBytes, last))});
    world.flush();
    world.store().set_committed(kLog, Index(last));
  }
  void upkeep() {
    world.store().retain(kLog, {.bytes = 256 << 10}, 0, Index(last));
    world.store().upkeep();
    world.settle();
  }
  void load(int seconds) {
    for (int second = 0; second < seconds; ++second) {
      for (int i = 0; i < 8; ++i) append();
      upkeep();
    }
  }
  void load_until_a_file_waits() {
    for (int second = 0; second < 30 && unused_files() == 0; ++second) load(1);
    for (int i = 0; i < 100 && unused_files() == 0; ++i) {
      append();
      upkeep();
    }
    ASSERT_GT(unused_files(), 0);
  }
  std::ptrdiff_t count_files(std::string_view ending) {
    return std::ranges::count_if(world.disk().files(),
                                 [&](const std::string& path) { return path.ends_with(ending); });
  }
  std::ptrdiff_t unused_files() {
    return count_files(".kept") - static_cast<std::ptrdiff_t>(world.store().stats().kept_files);
  }
  void expect_whole(Store& store) const {
    ASSERT_EQ(store.last(kLog), Index(last));
    for (const Entry& entry : all_entries(store, kLog))
      ASSERT_EQ(entry.payload.text(), filler(kPayloadBytes, entry.header.index.value));
  }

  World world;
  std::uint64_t last = 0;
};

TEST_F(ReusedFiles, AnEmptiedFileBecomesTheSpare) {
  load_until_a_file_waits();
  load(2);
  std::uint64_t largest = 0;
  for (int i = 0; i < 40; ++i) {
    append();
    if (i % 4 == 0) upkeep();
    if (const auto spare = world.disk().open(std::string(World::kDir) + "/wal/spare", env::OpenMode::kRead))
      largest = std::max(largest, *(*spare)->size());
  }
  EXPECT_GE(largest, world.options.wal_file_bytes);
}

TEST_F(ReusedFiles, APowerLossAfterAnyFlushLosesNothing) {
  load(5);
  for (std::uint64_t i = 0; i < 60; ++i) {
    append();
    if (i % 4 == 0) upkeep();
    const AfterPowerLoss after(world, i);
    ASSERT_TRUE(after.opened.has_value()) << after.opened.error().message;
    expect_whole(**after.opened);
  }
}

TEST_F(ReusedFiles, UnusedFilesGoWhenTheLoadEnds) {
  load_until_a_file_waits();
  for (int second = 0; second < 11; ++second) world.store().upkeep();
  EXPECT_EQ(unused_files(), 0);
}

TEST_F(ReusedFiles, UnusedFilesGoWhenTheDiskIsNearlyFull) {
  load_until_a_file_waits();
  world.store().set_nearly_full(true);
  world.store().upkeep();
  EXPECT_EQ(unused_files(), 0);
}

TEST_F(ReusedFiles, AStartRemovesUnusedFiles) {
  load_until_a_file_waits();
  expect_whole(world.restart_process());
  EXPECT_EQ(unused_files(), 0);
}

}  // namespace
}  // namespace kontiki::storage
