// The gap of a restore or a recovery costs no work for each of its offsets.
#include "broker/replicas/job_record_filter.h"
#include "model/message_runs.h"

#include <gtest/gtest.h>

#include <vector>

namespace kontiki::broker {
namespace {

TEST(SkippedOffsets, RunsLeaveOutTheGaps) {
  using Runs = std::vector<MessageRuns::Run>;
  OffsetGaps gaps;
  gaps.add({Offset(0), Offset(10)});
  gaps.add({Offset(20), Offset(30)});
  const auto runs = [&](std::int64_t from, std::int64_t to) {
    const MessageRuns all(gaps, Offset(from), Offset(to));
    return Runs(all.begin(), all.end());
  };
  EXPECT_EQ(runs(0, 40), (Runs{{Offset(10), Offset(20)}, {Offset(30), Offset(40)}}));
  EXPECT_EQ(runs(12, 25), (Runs{{Offset(12), Offset(20)}}));
  EXPECT_EQ(runs(12, 15), (Runs{{Offset(12), Offset(15)}}));
  EXPECT_EQ(runs(22, 30), Runs());
}

TEST(SkippedOffsets, TheLastMessagesMayBeginBeforeAGap) {
  OffsetGaps gaps;
  gaps.add({Offset(20), Offset(30)});
  const MessageRuns runs(gaps, Offset(5), Offset(32));
  EXPECT_EQ(runs.start_of_last(0), Offset(32));
  EXPECT_EQ(runs.start_of_last(2), Offset(30));
  EXPECT_EQ(runs.start_of_last(3), Offset(19));
  EXPECT_EQ(runs.start_of_last(100), Offset(5));
}

TEST(SkippedOffsets, RetentionNeedsOnlyTheMessagesAroundAGap) {
  partition::Partition state{partition::PartitionConfig()};
  partition::NoteGaps noted;
  noted.gaps.add({Offset(2), Offset(1000)});
  state.apply({{.index = Index(1), .term = Term(1), .base_offset = Offset(0), .kind = EntryKind::kCommand},
               partition::encode(noted)});
  const partition::NeededOffsets needed(state, {});
  EXPECT_EQ(needed.count(Offset(0), Offset(1003)).sum, 5) << "these offsets are not stable yet";
}

// The filter would otherwise mark each offset of the batch, as all are unfinished.
TEST(SkippedOffsets, TheFilterAsksNothingAboutABatchWithoutRecords) {
  constexpr std::uint32_t kOffsets = 1u << 30;
  const partition::Partition state{partition::PartitionConfig()};
  int questions = 0;
  const auto rules = [&] {
    ++questions;
    return partition::NeededOffsets::Rules{.keeps_unfinished = true, .awaits_group = true};
  };
  const Entry gap{{.index = Index(1),
                   .term = Term(1),
                   .base_offset = Offset(0),
                   .offset_count = kOffsets,
                   .kind = EntryKind::kData},
                  empty_batch(Offset(0), kOffsets, 1)};
  EXPECT_FALSE(JobRecordFilter(state, rules, 1000).sift(gap, true).payload);
  EXPECT_EQ(questions, 0);
}

}  // namespace
}  // namespace kontiki::broker
