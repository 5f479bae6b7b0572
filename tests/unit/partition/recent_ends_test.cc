// RecentEnds never names too early an end, and stays small.

#include "partition/recent_ends.h"

#include "base/prng.h"
#include "partition/partition.h"
#include "support/pinned_bytes.h"

#include <gtest/gtest.h>

#include <map>

namespace kontiki::partition {
namespace {

class RecentEndsTest : public testing::Test {
 protected:
  static constexpr std::int64_t kKeepMs = 8000;

  RecentEndsTest() {
    groups.apply(
        {.group = "g", .kind = share::Change::Kind::kBegin, .start = Offset(0), .lock = {}, .parts = {}});
  }
  static share::Change finishing(std::int64_t first, std::int64_t last, std::int64_t decided_ms = 0) {
    return {.group = "g",
            .start = {},
            .lock = {},
            .parts = {{Offset(first), Offset(last), share::State::kFinished}},
            .decided_ms = decided_ms};
  }
  void apply_at(std::int64_t now_ms, const share::Change& change) {
    ends.set_time(now_ms, kKeepMs);
    ends.note(change, groups);
    groups.apply(change);
  }
  RecentEnds::Since since(std::int64_t ms) const { return {&ends, ms}; }
  std::int64_t count_since(std::int64_t ms) const { return since(ms).count(Offset(0), share::kOffsetMax); }

  share::Groups groups;
  RecentEnds ends;
};

TEST_F(RecentEndsTest, AJobEndsOnlyOnce) {
  apply_at(1000, finishing(2, 5));
  apply_at(3000, finishing(0, 9));
  EXPECT_EQ(count_since(1000), 10);
  EXPECT_EQ(count_since(1001), 6);
  EXPECT_EQ(since(1001).next(Offset(2)), Offset(6));
  ends.forget_before(3000);
  EXPECT_EQ(count_since(0), 6);
}

TEST_F(RecentEndsTest, TheLeadersTimeCountsUnlessItLiesAhead) {
  apply_at(9000, finishing(0, 0, 50'000));
  apply_at(9000, finishing(1, 2, 2000));
  EXPECT_EQ(count_since(2000), 3);
  EXPECT_EQ(count_since(2001), 1);
  EXPECT_EQ(count_since(9001), 0);
  ends.set_time(5000, kKeepMs);
  EXPECT_EQ(count_since(5001), 0);
}

TEST_F(RecentEndsTest, CancelledAndDeadJobsEndToo) {
  ends.set_time(1000, kKeepMs);
  ends.note(CancelJobs{{}, Offset(0), {finishing(0, 0)}}, groups);
  share::NoteJobs note;
  note.changes = {finishing(2, 3)};
  ends.note(note, groups);
  MovePlan plan;
  plan.group = "g";
  plan.letters = {{Offset(5), Offset(8), share::State::kArchiving}};
  ends.note(plan, groups);
  EXPECT_EQ(count_since(1000), 7);
}

TEST_F(RecentEndsTest, BeyondItsBoundsNoJobEndsEarlier) {
  Prng prng(1);
  std::map<std::int64_t, std::int64_t> ended_ms;
  for (std::int64_t now_ms = 0; now_ms < 40'000; now_ms += 3) {
    const auto job = static_cast<std::int64_t>(prng.below(1'000'000));
    apply_at(now_ms, finishing(job, job));
    ended_ms.emplace(job, now_ms);
  }
  for (const auto& [job, ms] : ended_ms) ASSERT_EQ(since(ms).next(Offset(job)), Offset(job));
  EXPECT_LE(count_since(39'000), 334);
  EXPECT_TRUE(Partition().restore(Partition().snapshot(&ends).bytes())) << "reading checks the bounds";
}

TEST_F(RecentEndsTest, OnlyASnapshotWithEndsHasTheirVersion) {
  struct Saved {
    Slice snapshot() const { return partition.snapshot(&own); }
    auto restore(Bytes bytes) { return partition.restore(bytes, &own); }
    Partition partition;
    RecentEnds own;
  } saved;
  EXPECT_EQ(saved.snapshot().text()[4], 1);
  apply_at(1000, finishing(2, 5));
  apply_at(3000, finishing(0, 9));
  saved.own = ends;
  EXPECT_EQ(saved.snapshot().text()[4], 11);
  support::PinnedBytes pins;
  pins.add_snapshot(saved);
  pins.check("partition-ends.hex");
}

}  // namespace
}  // namespace kontiki::partition
