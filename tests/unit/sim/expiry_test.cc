// The checkers let only expired records be missing behind the earliest offset.

#include "sim/check/expiry.h"

#include "sim/check/watch.h"

#include <gmock/gmock.h>

namespace kontiki::sim {
namespace {

constexpr std::int64_t kRetentionMs = 1'000;

// The partition has five batches of two records, with the timestamps 100, 200, 300, 400 and 500.
class ExpiryTest : public testing::Test {
 protected:
  ExpiryTest() {
    for (std::int64_t i = 0; i < 5; ++i) {
      watch.sent(batch(i).records);
      watch.seen(key, batch(i), "n0");
      Entry& entry = log.entries.emplace_back();
      entry.header.base_offset = batch(i).base;
      entry.header.offset_count = 2;
      entry.header.max_timestamp = batch(i).max_timestamp;
    }
  }
  static BatchFacts batch(std::int64_t number) {
    return {.base = Offset(2 * number),
            .count = 2,
            .records = static_cast<std::uint64_t>(number),
            .max_timestamp = 100 * (number + 1)};
  }
  void expire(std::int64_t batches) {
    watch.expiry.follow(key.topic, kRetentionMs);
    const std::int64_t now_ms = kRetentionMs + 100 * batches;
    watch.expiry.clock_shows(now_ms, now_ms);
  }
  bool accepts(std::int64_t asked, std::vector<BatchFacts> batches) {
    watch.consumed(1, key,
                   {.asked = Offset(asked), .high_watermark = Offset(10), .batches = std::move(batches)});
    return watch.verdicts.clean();
  }
  std::int64_t first_live(std::int64_t from, std::int64_t to) const {
    return watch.expiry.first_live(key, Offset(from), Offset(to), log).value;
  }

  PartitionKey key{Uuid(), 0};
  Watch watch{[](const std::string&) {}};
  FoundLog log;
};

TEST_F(ExpiryTest, ATopicWithoutRetentionHasNoHoles) {
  watch.expiry.clock_shows(1'000'000, 1'000'000);
  EXPECT_EQ(first_live(0, 10), 0);
  EXPECT_FALSE(accepts(0, {batch(1)}));
}

TEST_F(ExpiryTest, AConsumerPassesOnlyExpiredRecords) {
  expire(2);
  EXPECT_TRUE(accepts(1, {batch(2)}));
  EXPECT_TRUE(accepts(0, {batch(0), batch(2), batch(3)}));
  EXPECT_FALSE(accepts(5, {batch(3)}));
}

TEST_F(ExpiryTest, OnlyAnExpiredBatchLacksRecords) {
  const auto cut = [](std::int64_t number) {
    BatchFacts facts = batch(number);
    facts.lacks_records = true;
    return facts;
  };
  expire(2);
  EXPECT_TRUE(accepts(2, {cut(1)}));
  EXPECT_FALSE(accepts(4, {cut(2)}));
}

TEST_F(ExpiryTest, AMarkerStandsOnlyForExpiredRecords) {
  const auto marker = [](std::int64_t offset) {
    return BatchFacts{.base = Offset(offset), .count = 1, .is_control = true};
  };
  expire(2);
  EXPECT_TRUE(accepts(1, {marker(3)}));
  EXPECT_FALSE(accepts(1, {marker(4)}));
}

TEST_F(ExpiryTest, HeldSegmentsLoseRecordsUpToTheFirstLiveOne) {
  expire(3);
  EXPECT_EQ(first_live(1, 10), 6);
  EXPECT_EQ(first_live(1, 4), 4);
  EXPECT_EQ(first_live(7, 10), 7);
  log.entries[1].header.max_timestamp = 900;
  EXPECT_EQ(first_live(1, 10), 2);
}

TEST_F(ExpiryTest, AClockThatWasAheadStillCounts) {
  expire(1);
  watch.expiry.clock_shows(kRetentionMs + 300, kRetentionMs + 100);
  watch.expiry.clock_shows(0, kRetentionMs + 200);
  EXPECT_EQ(first_live(0, 10), 8);
}

}  // namespace
}  // namespace kontiki::sim
