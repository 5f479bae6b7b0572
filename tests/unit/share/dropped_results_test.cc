// A queue without results tells a dropped value from null, and needs few commands for that.

#include "share/dropped_results.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <vector>

namespace kontiki::share {
namespace {

class DroppedResultsTest : public testing::Test {
 protected:
  // Accepts the next job at its first try. The result says whether the notes then show a dropped result.
  bool accept(bool has_value, bool keeps_results = false) {
    const Offset job(jobs++);
    Verdicts verdicts;
    verdicts.records.resize(1);
    verdicts.records[0].offset = job;
    verdicts.records[0].deliveries = 1;
    verdicts.records[0].result_kind = has_value ? ResultKind::kValue : ResultKind::kNull;
    const std::vector<Ruling> rulings{Ruling::kDone};
    const AdoptNotes adopted{
        .group = "g", .endings = endings_for_results(notes, job + 1, verdicts, rulings, keeps_results)};
    if (!adopted.endings.empty()) ++commands;
    notes.apply(adopted, groups);
    return notes.ending_of(job)->end == JobNotes::End::kResultDropped;
  }

  JobNotes notes;
  Groups groups;
  std::int64_t jobs = 0;
  int commands = 0;
};

TEST_F(DroppedResultsTest, NullCostsNoCommand) {
  for (int job = 0; job < 100; ++job) EXPECT_FALSE(accept(false));
  EXPECT_EQ(commands, 0);
}

TEST_F(DroppedResultsTest, ARunOfValuesIsMarkedInAdvance) {
  for (int job = 0; job < 20'000; ++job) ASSERT_TRUE(accept(true)) << job;
  EXPECT_LT(commands, 40);
  EXPECT_EQ(notes.endings().size(), 1U);
}

TEST_F(DroppedResultsTest, AMarkInAdvanceGivesWayToNullAndToAKeptResult) {
  for (int job = 0; job < 100; ++job) ASSERT_TRUE(accept(true));
  EXPECT_FALSE(accept(false));
  EXPECT_TRUE(accept(true));
  EXPECT_FALSE(accept(true, true));
}

}  // namespace
}  // namespace kontiki::share
