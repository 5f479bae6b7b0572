// A restored queue has each member of its batches, in the order of adding.
#include "backup/contents/job_batch_facts.h"

#include "model/offset_gaps.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::backup {
namespace {

using OffsetPairs = std::vector<std::pair<std::int64_t, std::int64_t>>;

kafka::SetFactsRequest saved_members(const OffsetPairs& runs) {
  kafka::SetFactsRequest saved{"q", 0, {std::string(kafka::kMemberFacts), 0, runs.back().second + 1}};
  for (const auto& [first, last] : runs) saved.page.rows.push_back({first, last, {0, 0, 0, 1}});
  return saved;
}

OffsetPairs runs_of_page(const kafka::SetFactsRequest& request) {
  OffsetPairs runs;
  for (const kafka::JobFact& row : request.page.rows) runs.emplace_back(row.first_offset, row.last_offset);
  return runs;
}

class JobBatchFactsTest : public ::testing::Test {
 protected:
  void save(const std::vector<std::int64_t>& offsets) {
    for (const std::int64_t offset : offsets) offsets_.add({"q", 0, offset, 0, {}, "job", {}});
  }

  const TopicPartition at_{"q", 0};
  Manifest manifest_{{SavedTopic{"q", 1, 1, {{"queue.enable", "true"}}, {}, {}}}, {}, {}, {}};
  RestoredOffsets offsets_{manifest_.topics};
};

TEST_F(JobBatchFactsTest, AJobCountsAsReplacedOnlyIfTheBackupHasItsReplacement) {
  for (const auto& [replaced_at, saved] : OffsetPairs{{0, 0}, {7, 1}, {10, 1}, {11, 0}}) {
    kafka::FactPage page = saved_members({{0, 0}}).page;
    page.rows[0].numbers[kafka::kFactReplacedAt] = replaced_at;
    settle_replacements(page, 10);
    EXPECT_EQ(page.rows[0].numbers[kafka::kFactReplacedAt], saved) << replaced_at;
  }
}

TEST_F(JobBatchFactsTest, MovedMembersAndThoseWithoutRecordsGetSeparatePages) {
  save({10, 11, 20, 21});
  offsets_.avoid_old_offsets(manifest_);
  const std::int64_t base = offsets_.base(at_);
  const auto pages = restored_batch_pages(saved_members({{5, 10}, {11, 25}}), offsets_);
  ASSERT_EQ(pages.size(), 2);
  EXPECT_EQ(runs_of_page(pages[0]), (OffsetPairs{{5, 9}, {12, 19}, {22, 25}}));
  EXPECT_EQ(pages[0].page.end_offset, 26);
  EXPECT_EQ(runs_of_page(pages[1]), (OffsetPairs{{base, base}, {base + 1, base + 3}}));
  EXPECT_EQ(pages[1].page.from_offset, base);
}

TEST_F(JobBatchFactsTest, OnlyAMissingMemberBehindARecordNeedsTheOldOffsets) {
  save({10, 11, 20, 21});
  EXPECT_FALSE(has_member_behind_a_record(saved_members({{5, 11}, {20, 21}}), offsets_));
  EXPECT_TRUE(has_member_behind_a_record(saved_members({{11, 12}}), offsets_));
  EXPECT_TRUE(has_member_behind_a_record(saved_members({{30, 30}}), offsets_));
}

TEST_F(JobBatchFactsTest, KeptHolesLeaveEachJobAtItsOffset) {
  save({10, 11, 20, 21});
  ASSERT_TRUE(offsets_.keep_holes(at_));
  offsets_.avoid_old_offsets(manifest_);
  for (const std::int64_t offset : {10, 11, 15, 20, 21}) EXPECT_EQ(offsets_.translate(at_, offset), offset);
  EXPECT_EQ(offsets_.end(at_), 22);
  EXPECT_EQ(offsets_.hole_before(at_, 20), 8);
  EXPECT_EQ(offsets_.hole_before(at_, 21), 0);
}

TEST_F(JobBatchFactsTest, APartitionKeepsNoMoreHolesThanItCanNote) {
  for (std::size_t run = 0; run < OffsetGaps::kCountMax; ++run) save({2 * static_cast<std::int64_t>(run)});
  EXPECT_FALSE(offsets_.keep_holes(at_));
  EXPECT_EQ(offsets_.hole_before(at_, 2), 0);
}

}  // namespace
}  // namespace kontiki::backup
