// The mover finds all entries of a WAL file, and writes small and large payloads in their order.
#include "unit/storage/segments.h"

#include <gtest/gtest.h>

#include <array>
#include <cstdint>
#include <span>
#include <vector>

namespace kontiki::storage {
namespace {

using MovedEntries = SegmentTest;

TEST_F(MovedEntries, SmallAndLargePayloadsOfOneWriteKeepTheirOrder) {
  constexpr std::array<std::size_t, 7> kSizes{0, 1025, 1, 1024, 3000, 2000, 100};
  world.options.wal_file_bytes = 32U << 10;
  world.options.wal_bytes_max = 64U << 10;
  world.options.segment_bytes = 1U << 20;
  world.open().create(kLog);
  std::vector<Entry> expected;
  for (std::uint64_t index = 1; index <= 300; ++index) {
    const auto offset = static_cast<std::int64_t>(index) - 1;
    expected.push_back(data_entry(index, 1, offset, filler(kSizes.at(index % kSizes.size()), index)));
    world.store().append(kLog, std::span(&expected.back(), 1));
    world.flush();
    world.store().set_committed(kLog, Index(index));
    world.settle();
  }
  EXPECT_EQ(segments_of(kLog), 1U);
  EXPECT_EQ(all_entries(world.restart_machine(), kLog), expected);
}

// An entry that is not committed is carried to the newest file. There it stands behind later entries of its log.
TEST_F(MovedEntries, ACarriedEntryHidesNoLaterEntryOfItsNewFile) {
  constexpr LogId kBusyLog{8};
  for (std::uint64_t between = 60; between < 110; ++between) {
    SCOPED_TRACE(between);
    World one(between);
    make_small(one);
    one.open().create(kLog);
    one.store().create(kBusyLog);
    std::uint64_t others = 0;
    const auto write_others = [&](std::uint64_t count) {
      for (const std::uint64_t last = others + count; others < last; ++others) {
        const Entry entry = data_entry(others + 1, 1, static_cast<std::int64_t>(others), filler(100, others));
        one.store().append(kBusyLog, std::span(&entry, 1));
        one.flush();
        one.store().set_committed(kBusyLog, entry.header.index);
        if (others + 1 < last) one.settle();  // the caller may come before the mover's first step
      }
    };
    const std::vector<Entry> both{data_entry(1, 1, 0, "early"), data_entry(2, 1, 1, "late")};
    one.store().append(kLog, std::span(both).first(1));
    write_others(between);
    one.store().append(kLog, std::span(both).last(1));
    write_others(10);
    one.store().set_committed(kLog, Index(2));
    write_others(300);
    ASSERT_EQ(all_entries(one.restart_machine(), kLog), both);
  }
}

}  // namespace
}  // namespace kontiki::storage
