// The repair of a held segment leaves the log's earliest offset where it is.
#include "unit/storage/mending.h"

namespace kontiki::storage {
namespace {

using RepairedStart = MendingTest;

TEST_F(RepairedStart, TheFirstBatchStaysAlthoughAPeerNeedsItNoMore) {
  store().hold(kLog, Index(100));
  world.flush();
  const Offset start = store().held_start(kLog).next_offset;
  std::uint64_t first = 1;
  while (entry(first).header.offset_count == 0) ++first;
  flip(first);
  scrub();
  const auto supply_held = [&](std::vector<Entry> entries) {
    return segment_repair().supply(kLog, {Index(first - 1), Index(first), std::move(entries)},
                                   {.is_held = true});
  };

  EXPECT_EQ(supply_held({}), SegmentRepair::Supplied::kOtherVersion);
  run_seconds(2);
  EXPECT_EQ(store().held_start(kLog).next_offset, start);

  EXPECT_EQ(supply_held({entry(first)}), SegmentRepair::Supplied::kTaken);
  run_seconds(2);
  EXPECT_FALSE(segment_repair().damage_of(kLog));
  EXPECT_EQ(store().held_start(kLog).next_offset, start);
}

}  // namespace
}  // namespace kontiki::storage
