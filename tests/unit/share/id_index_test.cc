#include "share/id_index.h"

#include "share/extremes.h"
#include "share/parking/page.h"

#include <gmock/gmock.h>

#include <string>

namespace kontiki::share {
namespace {

using testing::ElementsAre;

constexpr std::int64_t kIndexedJobs = 4 * IdIndex::kChunkOffsets + 100;

std::uint32_t hash_of_numbered(std::int64_t job) {
  return hash_of_id("job-" + std::to_string(job));
}

IdIndex numbered_ids() {
  IdIndex index;
  for (std::int64_t job = 0; job < kIndexedJobs; ++job) index.add(Offset(job), hash_of_numbered(job), job);
  return index;
}

TEST(IdIndexTest, FindsEachIdInFewBytesWithFewOthers) {
  const IdIndex index = numbered_ids();
  EXPECT_LT(index.bytes(), 4.5 * kIndexedJobs);
  std::size_t others = 0;
  for (std::int64_t job = 0; job < kIndexedJobs; job += 97) {
    const auto found = index.find(hash_of_numbered(job), kOffsetMax, 10);
    ASSERT_THAT(found, testing::Contains(Offset(job)));
    others += found.size() - 1;
  }
  EXPECT_LT(others, 20u);
}

TEST(IdIndexTest, GivesTheJobsOfOneIdNewestFirstPageByPage) {
  IdIndex index;
  for (const std::int64_t job : {3, 4, 70'000, 70'001, 900'000}) index.add(Offset(job), 17, 0);
  EXPECT_THAT(index.find(17, kOffsetMax, 2), ElementsAre(Offset(900'000), Offset(70'001)));
  EXPECT_THAT(index.find(17, Offset(70'001), 9), ElementsAre(Offset(70'000), Offset(4), Offset(3)));
  EXPECT_THAT(index.find(18, kOffsetMax, 9), ElementsAre());
}

TEST(IdIndexTest, KeepsTheUnfinishedJobsOfAPrunedChunk) {
  IdIndex index = numbered_ids();
  index.forget_below(Offset(IdIndex::kChunkOffsets + 5));
  for (auto span = index.next_span(Offset(0)); span; span = index.next_span(span->last + 1))
    index.keep_only(*span, [](Offset job) { return job.value % 1000 == 0; });
  EXPECT_LT(index.bytes(), 4000u);
  for (std::int64_t job = 66'000; job < kIndexedJobs; job += 1000)
    ASSERT_THAT(index.find(hash_of_numbered(job), kOffsetMax, 10), testing::Contains(Offset(job)));
  EXPECT_THAT(index.find(hash_of_numbered(66'001), kOffsetMax, 10), ElementsAre());
}

}  // namespace
}  // namespace kontiki::share
