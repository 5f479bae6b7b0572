// A read by index that does not wait for the device gives the entries in a row, as far as they are in memory.
#include "unit/storage/world.h"

#include <gtest/gtest.h>

namespace kontiki::storage {
namespace {

TEST(ColdEntries, AReadThatDoesNotWaitLeavesNoGap) {
  constexpr std::uint64_t kLast = 200;
  const auto payload_of = [](std::uint64_t index) { return filler(index % 3 == 0 ? 500 : 20'000, index); };
  World world;
  world.options.wal_file_bytes = 128U << 10;
  world.options.wal_bytes_max = 256U << 10;
  world.options.segment_bytes = 300'000;
  Store& store = world.open();
  store.create(kLog);
  for (std::uint64_t index = 1; index <= kLast; ++index) {
    store.append(kLog,
                 std::vector{data_entry(index, 1, static_cast<std::int64_t>(index - 1), payload_of(index))});
    world.flush();
    store.set_committed(kLog, Index(index));
  }
  world.settle();
  world.disk().set_cold(1, 10);

  int loads = 0;
  for (std::uint64_t next = 1; next <= kLast && loads < 10'000;) {
    const auto read = store.read(kLog, Index(next), Index(kLast), 1U << 20, Wait::kNo);
    if (!read) {
      ASSERT_EQ(read.error().code, ErrorCode::kNotCached) << read.error().message;
      store.load(read.error().piece.value_or(Piece()), [&] { ++loads; });
      world.settle();
      continue;
    }
    for (const Entry& entry : *read) {
      ASSERT_EQ(entry.header.index, Index(next));
      ASSERT_EQ(entry.payload.text(), payload_of(next++));
    }
  }
  EXPECT_GT(loads, 10);
  EXPECT_LT(loads, 10'000);
}

}  // namespace
}  // namespace kontiki::storage
