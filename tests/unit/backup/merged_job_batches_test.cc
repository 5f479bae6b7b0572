// A merge gives each job the place of its own failed self, and no follower returns before its members.
#include "backup/merging/merged_job_batches.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <utility>

namespace kontiki::backup {
namespace {

class MergedJobBatchesTest : public ::testing::Test {
 protected:
  enum class Fate : std::uint8_t { kAccepted, kFailed, kReplaced };
  struct Names {
    std::string_view batch = {};
    std::string_view after = {};
  };

  // The cluster has finished all jobs, and the backup none.
  MergedJobBatchesTest() { present_.add_page({"q", "q", 0, 0, 1000, {}}); }

  static void note(JobStates& states, std::int64_t offset, Names names, Fate fate) {
    for (const auto& [kind, name] :
         {std::pair(kafka::kMemberFacts, names.batch), std::pair(kafka::kFollowerFacts, names.after)}) {
      const kafka::JobFact row{offset,
                               offset,
                               {fate == Fate::kAccepted ? 0 : 1, 0, fate == Fate::kReplaced ? 1 : 0, 1},
                               Slice::copy_of(as_bytes(name))};
      if (!name.empty()) states.add_facts(0, {std::string(kind), offset, offset + 1, {row}});
    }
  }

  static RecordView record_of(std::int64_t offset, Names names) {
    RecordView job{"q", 0, offset, 0, {}, "job", {}};
    if (!names.batch.empty()) job.headers.emplace_back(kBatchHeader, names.batch);
    if (!names.after.empty()) job.headers.emplace_back(kAfterHeader, names.after);
    return job;
  }

  // The line of a job is its offset.
  void lacks(std::int64_t offset, Names names, Fate fate = Fate::kFailed) {
    note(saved_, offset, names, Fate::kFailed);
    note(present_, offset, names, fate);
    merged_.add_lacking(offset, record_of(offset, names));
  }

  void has_died(std::int64_t offset, Names names) {
    note(saved_, offset, names, Fate::kFailed);
    note(present_, offset, names, Fate::kFailed);
    with_letters_.insert(offset);
    merged_.add_dead(offset, record_of(offset, names), {offset, 0, offset}, true);
  }

  const MergedJobBatches::Decision& at(std::int64_t line) const { return *merged_.decision_for(line); }

  JobStates saved_, present_;
  std::set<std::int64_t> with_letters_;
  MergedJobBatches merged_{saved_, present_, with_letters_, false};
};

TEST_F(MergedJobBatchesTest, AFollowerComesBehindAMemberThatWasAddedLater) {
  lacks(1, {.batch = "one"});
  lacks(2, {.batch = "two", .after = "one"});
  lacks(3, {.after = "two"});
  lacks(4, {.batch = "one"});
  merged_.seal();
  for (const auto& [line, pass] : {std::pair(1, 0U), {2, 1U}, {3, 1U}, {4, 0U}}) {
    EXPECT_EQ(at(line).pass, pass) << line;
    EXPECT_EQ(at(line).place, line);
  }
  EXPECT_EQ(merged_.passes(), 2);
  EXPECT_EQ(merged_.done_after(0), 1);
  EXPECT_EQ(merged_.done_after(1), INT64_MAX);
}

TEST_F(MergedJobBatchesTest, AnAcceptedMemberIsLeftOut) {
  lacks(1, {.batch = "one"}, Fate::kAccepted);
  lacks(2, {.after = "one"});
  merged_.seal();
  EXPECT_FALSE(at(1).is_added);
  EXPECT_EQ(at(2).place, 2);
}

TEST_F(MergedJobBatchesTest, AMovedMemberTakesThePlaceOfItsPurgedSelf) {
  note(present_, 50, {.batch = "one"}, Fate::kFailed);
  lacks(1, {.batch = "one"}, Fate::kReplaced);
  merged_.seal();
  EXPECT_EQ(at(1).place, 50);
}

TEST_F(MergedJobBatchesTest, AMovedMemberHidesNoFailureOfALaterOne) {
  note(present_, 50, {.batch = "one"}, Fate::kAccepted);
  note(present_, 51, {.batch = "one"}, Fate::kFailed);
  lacks(1, {.batch = "one"}, Fate::kReplaced);
  lacks(2, {.batch = "two", .after = "one"});
  lacks(3, {.after = "two"});
  merged_.seal();
  for (const int line : {1, 2, 3}) EXPECT_EQ(at(line).place, MergedJobBatches::kNoPlace) << line;
  EXPECT_EQ(merged_.strays().members, 1);
  EXPECT_EQ(merged_.strays().followers, 2);
}

TEST_F(MergedJobBatchesTest, AChainOfDeadFollowersReturnsWithItsMembers) {
  lacks(1, {.batch = "one"});
  has_died(2, {.batch = "two", .after = "one"});
  has_died(3, {.after = "two"});
  merged_.seal();
  EXPECT_TRUE(at(2).is_added && at(3).is_added);
  EXPECT_EQ(merged_.stale_letters().size(), 2);
}

TEST_F(MergedJobBatchesTest, AFollowerStaysDeadBehindAnotherFailure) {
  note(present_, 50, {.batch = "one"}, Fate::kFailed);
  lacks(1, {.batch = "one"});
  has_died(2, {.batch = "two", .after = "one"});
  has_died(3, {.after = "two"});
  merged_.seal();
  EXPECT_FALSE(at(2).is_added || at(3).is_added);
  EXPECT_TRUE(merged_.stale_letters().empty());
}

TEST_F(MergedJobBatchesTest, ACircleWaitsForAnOperator) {
  lacks(1, {.batch = "one", .after = "two"});
  lacks(2, {.batch = "two", .after = "one"});
  merged_.seal();
  EXPECT_EQ(merged_.strays().followers, 2);
}

}  // namespace
}  // namespace kontiki::backup
