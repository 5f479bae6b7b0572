// WaitingRecords beside std::set, and its memory.

#include "partition/waiting_records.h"

#include "base/prng.h"
#include "partition/moves.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <set>

namespace kontiki::partition {
namespace {

WaitingRecord due_at(std::uint64_t due_ms, std::int64_t offset = 0) {
  return {static_cast<std::int64_t>(due_ms), Offset(offset), 1};
}

TEST(WaitingRecordsTest, BehavesAsASetWhileItGrowsAndShrinks) {
  constexpr std::uint64_t kDueTimes = 3000;
  Prng prng(1);
  WaitingRecords records;
  std::set<WaitingRecord> model;
  for (const std::uint64_t inserts_of_ten : {9u, 1u, 5u, 0u, 7u}) {
    for (int step = 0; step < 30'000; ++step) {
      const WaitingRecord record = due_at(prng.below(kDueTimes));
      ASSERT_EQ(records.contains(record), model.contains(record));
      if (prng.below(10) < inserts_of_ten)
        ASSERT_EQ(records.insert(record), model.insert(record).second);
      else
        ASSERT_EQ(records.erase(record), model.erase(record) == 1);
      std::vector<WaitingRecord> following;
      for (auto at = model.upper_bound(record); at != model.end() && following.size() < 3; ++at)
        following.push_back(*at);
      ASSERT_EQ(records.after(record, 3), following);
    }
    ASSERT_EQ(records.size(), model.size());
    ASSERT_TRUE(std::ranges::equal(records.all(), model));
    WaitingRecords in_order;
    for (const WaitingRecord& record : model) in_order.insert(record);
    EXPECT_TRUE(in_order == records) << "the order of arrival does not matter";
  }
}

TEST(WaitingRecordsTest, ARecordTakesLittleMoreThanItsOwnBytes) {
  constexpr std::int64_t kRecords = kWaitingRecordsMax / 10;
  Prng prng(2);
  WaitingRecords records;
  for (std::int64_t offset = 0; offset < kRecords; ++offset) records.insert(due_at(prng.below(1000), offset));
  EXPECT_LE(records.memory_bytes(), records.size() * 25);

  for (const WaitingRecord& record : records.after({}, kRecords))
    if (record.offset.value % 100 != 0) records.erase(record);
  ASSERT_EQ(records.size(), kRecords / 100);
  EXPECT_LE(records.memory_bytes(), records.size() * 60) << "the memory of cancelled records is given back";
}

}  // namespace
}  // namespace kontiki::partition
