// The closing of gaps changes no key's order.
#include "backup/restoring/restored_ranks.h"

#include <gtest/gtest.h>

namespace kontiki::backup {
namespace {

TEST(RestoredRanks, PlacesInOneGapKeepTheirOrder) {
  std::vector<SavedTopic> topics(1);
  topics[0].name = "t";
  RestoredOffsets offsets(topics);
  for (const std::int64_t offset : {10, 11, 12, 50}) offsets.add({"t", 0, offset, 0, {}, "job", {}});
  constexpr std::int64_t kLast = kafka::UnfinishedRun::kLastTurn;
  kafka::SetUnfinishedRequest page{
      "t", "t",
      0,   10,
      51,  {{10, 10, 0, 1, 40, 0}, {11, 11, 0, 1, 20, 7}, {12, 12, 0, 1, 99, 0}, {50, 50, 0, 1, 50, kLast}}};
  RestoredRanks ranks;
  ranks.add(page);
  ranks.settle(offsets);
  ranks.translate(page);
  std::vector<std::pair<std::int64_t, std::int64_t>> found;
  for (const kafka::UnfinishedRun& run : page.runs) found.emplace_back(run.rank_offset, run.rank_turn);
  EXPECT_EQ(found, (decltype(found){{3, 8}, {3, 7}, {4, 0}, {3, kLast}}));
}

}  // namespace
}  // namespace kontiki::backup
