// A letter stays until its target has the job, so that a backup finds one of the two.
#include "partition/needed_offsets.h"

#include <gtest/gtest.h>

namespace kontiki::partition {
namespace {

TEST(RedrivenLetters, AreNeededUntilTheirMoveEnds) {
  Partition state;
  const auto add = [&](EntryKind kind, const Slice& payload, std::uint32_t offsets) {
    Entry entry;
    entry.header.index = state.applied() + 1;
    entry.header.base_offset = state.high_watermark();
    entry.header.offset_count = offsets;
    entry.header.kind = kind;
    entry.payload = payload;
    state.apply(entry);
  };
  const auto run = [&](const Command& command) { add(EntryKind::kCommand, encode(command), 0); };
  const Slice batch = build_batch(std::vector<RecordToBuild>(3));
  add(EntryKind::kData, batch, 3);
  run(share::Change{"q", share::Change::Kind::kBegin, Offset(1), {}, {}});
  MovePlan plan{.number = 1, .target = LogId(5), .group = "q", .batch = batch};
  plan.sent_back = {{Offset(1), Offset(1), share::State::kFinished}};
  run(plan);
  const NeededOffsets::Rules rules{.keeps_unfinished = true};
  EXPECT_EQ(NeededOffsets(state, rules).marks(Offset(0), Offset(3)), (std::vector{false, true, true}));
  EXPECT_EQ(state.moves().needed_from(), Offset(1));
  run(EndMove{1});
  EXPECT_EQ(NeededOffsets(state, rules).marks(Offset(0), Offset(3)), (std::vector{false, false, true}));
}

}  // namespace
}  // namespace kontiki::partition
