// The rows of a tiered partition, its start, and their stored bytes.
#include "model/era.h"
#include "partition/partition.h"
#include "support/pinned_bytes.h"

#include <gtest/gtest.h>

namespace kontiki::partition {
namespace {

class TierRows : public testing::Test {
 protected:
  TierRows() {
    add(EntryKind::kTermStart, {});
    add(EntryKind::kData, empty_batch(Offset(0), 100, 1), 100);
  }
  static ObjectRow row(std::int64_t first, std::int64_t end, std::uint64_t id, std::uint64_t previous) {
    return {{Offset(first), Offset(end), 77, ObjectId(id), ObjectId(previous)}, 1000};
  }
  void add(EntryKind kind, const Slice& payload, std::uint32_t offsets = 0) {
    state.apply({{state.applied() + 1, term, state.high_watermark(), offsets, -1, kind}, payload});
  }
  void apply(const Command& command) { add(EntryKind::kCommand, encode(command)); }
  void begin_era() {
    term = term + kSkippedTerms;
    add(EntryKind::kTermStart, {});
  }

  Partition state;
  Term term{1};
};

TEST_F(TierRows, AnObjectCountsOnlyIfItFollowsTheNewestOne) {
  apply(AddObject{row(0, 10, 1, 0)});
  for (const ObjectRow& unfit : {row(0, 10, 1, 0), row(20, 30, 3, 2), row(5, 20, 2, 1), row(10, 101, 2, 1)})
    apply(AddObject{unfit});
  EXPECT_EQ(state.tier().end(), Offset(10));
  apply(AddObject{row(10, 20, 2, 1)});
  EXPECT_EQ(state.tier().end(), Offset(20));
  EXPECT_EQ(state.tier().bytes(), 2000U);
}

TEST_F(TierRows, TheStartCountsTheObjectsAndADeletionDropsWholeRows) {
  apply(AddObject{row(0, 10, 1, 0)});
  apply(AddObject{row(10, 20, 2, 1)});
  state.log_start_moved({Index(2), term, Offset(20)});
  EXPECT_EQ(state.log_start_offset(), Offset(0));
  apply(DeleteRecords{Offset(19)});
  EXPECT_EQ(state.log_start_offset(), Offset(19));
  EXPECT_EQ(state.tier().rows().size(), 1U);
  apply(DeleteRecords{Offset(20)});
  EXPECT_EQ(state.tier().bytes(), 0U);
  apply(AddObject{row(20, 30, 3, 2)});
  EXPECT_EQ(state.tier().rows().size(), 1U);
}

TEST_F(TierRows, ANewEraTakesNoObjectBeforeItsListing) {
  apply(AddObject{row(0, 10, 1, 0)});
  apply(ReplaceObjects{});
  EXPECT_EQ(state.tier().end(), Offset(10));
  begin_era();
  apply(AddObject{row(10, 20, 2, 1)});
  EXPECT_TRUE(state.awaits_objects());
  EXPECT_EQ(state.tier().end(), Offset(10));
  apply(ReplaceObjects{{row(5, 40, 8, 7)}, Offset(30)});
  EXPECT_FALSE(state.awaits_objects());
  apply(AddObject{row(30, 50, 9, 8)});
  apply(ReplaceObjects{});
  EXPECT_EQ(state.tier().end_of(0), Offset(30));
  EXPECT_EQ(state.tier().row_from(Offset(35)), 1U);
}

TEST_F(TierRows, APartitionWhoseStateIsLostHidesNoOffsetBeforeItsListing) {
  const LogStart start{Index(9), term, Offset(50)};
  state = Partition::starting_after(start);
  state.set_config({.is_tiered = true});
  state.log_start_moved(start);
  begin_era();
  EXPECT_EQ(state.log_start_offset(), Offset(0));
  apply(ReplaceObjects{{row(5, 60, 8, 7)}, Offset(50)});
  EXPECT_EQ(state.log_start_offset(), Offset(5));
}

TEST_F(TierRows, StoredBytesStayAsTheyAre) {
  support::PinnedBytes pins;
  const Command replace = ReplaceObjects{{row(5, 40, 8, 7)}, Offset(30)};
  for (const Command& command : {Command(AddObject{row(3, 10, 2, 1)}), replace})
    pins.add_command(command, decode);
  EXPECT_EQ(state.snapshot().text()[4], 1);
  begin_era();
  apply(replace);
  EXPECT_EQ(state.snapshot().text()[4], 16);
  pins.add_snapshot(state);
  pins.check("partition-tier.hex");
  Partition restored;
  ASSERT_TRUE(restored.restore(state.snapshot().bytes()));
  EXPECT_TRUE(restored.same_state(state));
}

}  // namespace
}  // namespace kontiki::partition
