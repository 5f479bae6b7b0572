// The holes of kept files are punched off the shard, so any time may pass before they are there.
#include "unit/storage/world.h"

#include <gtest/gtest.h>

#include <array>

namespace kontiki::storage {
namespace {

class LateHoles : public testing::Test {
 protected:
  static constexpr std::size_t kPayloadBytes = 10'000;
  static constexpr std::array kLogs{LogId(1), LogId(2), LogId(3)};

  // Two thirds of each kept file are dead then, and the holes of the oldest one wait.
  LateHoles() {
    world.options.wal_file_bytes = 64U << 10;
    world.options.wal_bytes_max = 128U << 10;
    world.options.segment_bytes = 32U << 10;
    world.options.entry_memory_bytes = 0;
    world.open();
    for (const LogId log : kLogs) world.store().create(log);
    append(30);
    remove_entries(kLogs[0]);
    remove_entries(kLogs[1]);
    world.disk().hold_punches();
    world.store().upkeep();
    world.settle();
  }

  void append(int rounds) {
    for (int i = 0; i < rounds; ++i) {
      ++last;
      for (const LogId log : kLogs) {
        world.store().append(log, std::vector{data_entry(last, 1, static_cast<std::int64_t>(last - 1),
                                                         filler(kPayloadBytes, last))});
        world.flush();
        world.store().set_committed(log, Index(last));
      }
    }
    world.settle();
  }
  void remove_entries(LogId log) {
    world.store().retain(log, {.below = Offset(static_cast<std::int64_t>(last))}, 0, Index(last));
    world.flush();
    world.settle();
  }
  void expect_whole() {
    for (const LogId log : kLogs) {
      const auto entries = all_entries(world.store(), log);
      ASSERT_EQ(entries.size(), last - world.store().start(log).index.value);
      for (const Entry& entry : entries)
        ASSERT_EQ(entry.payload.text(), filler(kPayloadBytes, entry.header.index.value));
    }
  }

  World world;
  std::uint64_t last = 0;
};

TEST_F(LateHoles, OneFileIsUnderWayAtATime) {
  const std::uint64_t kept_bytes = world.store().stats().kept_bytes;
  for (int second = 0; second < 5; ++second) world.store().upkeep();
  EXPECT_EQ(world.store().stats().kept_bytes, kept_bytes);
  world.disk().release_punches();
  world.settle();
  EXPECT_LT(world.store().stats().kept_bytes, kept_bytes);
  expect_whole();
}

TEST_F(LateHoles, AFileThatWaitsForHolesIsNotUsedAgain) {
  for (int second = 0; second < 5; ++second) {
    append(10);
    world.store().upkeep();
  }
  remove_entries(kLogs[2]);
  append(30);
  world.disk().release_punches();
  world.settle();
  world.restart_process();
  expect_whole();
}

}  // namespace
}  // namespace kontiki::storage
