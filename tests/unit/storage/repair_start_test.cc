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

TEST_F(RepairedStart, TheFirstBatchStaysAlthoughItsGapBeginsWithACommand) {
  store().hold(kLog, Index(100));
  world.flush();
  ASSERT_EQ(entry(1).header.offset_count, 0U);
  destroy_header(1);
  scrub();
  const auto wanted = segment_repair().wanted(kLog, Index(0));
  ASSERT_TRUE(wanted);
  const Index last = wanted->entries.last;
  ASSERT_GE(last, Index(4));
  const auto supply_held = [&](std::uint64_t after, std::vector<Entry> entries) {
    return segment_repair().supply(kLog, {Index(after), last, std::move(entries)}, {.is_held = true});
  };

  // Only the command is taken from this peer.
  EXPECT_EQ(supply_held(0, {entry(1), entry(3)}), SegmentRepair::Supplied::kTaken);
  EXPECT_EQ(supply_held(1, {entry(3)}), SegmentRepair::Supplied::kOtherVersion);
  EXPECT_EQ(supply_held(1, {}), SegmentRepair::Supplied::kOtherVersion);
  run_seconds(2);
  EXPECT_TRUE(segment_repair().damage_of(kLog));

  // The batches behind the first one may go.
  EXPECT_EQ(supply_held(1, {entry(2), entry(4)}), SegmentRepair::Supplied::kTaken);
  run_seconds(2);
  EXPECT_FALSE(segment_repair().damage_of(kLog));
  const auto read = store().read_held(kLog, Index(1), Index(4), 1 << 20);
  ASSERT_TRUE(read);
  EXPECT_EQ(read->entries, (std::vector{entry(1), entry(2), entry(4)}));
}

}  // namespace
}  // namespace kontiki::storage
