// A promoted copy knows where its source's records end.
#include "partition/partition.h"

#include <gtest/gtest.h>

namespace kontiki::partition {
namespace {

TEST(PromotionCut, OutlastsWritesRepeatsAndSnapshots) {
  for (const bool notes_cut : {false, true}) {
    Partition copy;
    const auto append = [&copy](EntryKind kind, Slice payload, std::uint32_t offsets) {
      copy.apply(
          {{copy.applied() + 1, Term(1), copy.high_watermark(), offsets, -1, kind}, std::move(payload)});
    };
    append(EntryKind::kTermStart, {}, 0);
    for (int turn = 0; turn < 2; ++turn) {
      append(EntryKind::kData, empty_batch(copy.high_watermark(), 7, 1), 7);
      append(EntryKind::kCommand, encode(PromoteCopy{notes_cut}), 0);
    }
    Partition restored;
    ASSERT_TRUE(restored.restore(copy.snapshot().bytes()));
    EXPECT_EQ(restored.copy().cut(), notes_cut ? Offset(7) : kNoOffset);
    EXPECT_EQ(copy.snapshot().text()[4], notes_cut ? 10 : 8);
  }
}

}  // namespace
}  // namespace kontiki::partition
