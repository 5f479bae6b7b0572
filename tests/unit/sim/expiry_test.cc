// The checkers let only expired and finished jobs be missing behind the earliest offset.

#include "sim/check/expiry.h"

#include "model/record_batch.h"
#include "partition/command.h"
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
  // A share group reads the topic, and has finished the records below this offset.
  void finish(std::int64_t below) {
    watch.whole_logs.follow(key.topic, {.name = "t", .groups = {"g"}});
    const auto append = [this](const EntryHeader& header, const Slice& payload) {
      WholeLogs::committed(watch.whole_logs.partition(key), {header, payload}, std::nullopt);
    };
    append({.index = Index(1),
            .term = Term(1),
            .base_offset = Offset(0),
            .offset_count = 10,
            .kind = EntryKind::kData},
           build_batch(std::vector<RecordToBuild>(10)));
    append({.index = Index(2), .term = Term(1), .base_offset = Offset(10), .kind = EntryKind::kCommand},
           partition::encode(share::Change{"g", share::Change::Kind::kBegin, Offset(below), {}, {}}));
  }

  PartitionKey key{Uuid(), 0};
  Watch watch{[](const std::string&) {}};
};

TEST_F(ExpiryTest, ATopicWithoutRetentionHasNoHoles) {
  watch.expiry.clock_shows(1'000'000, 1'000'000);
  finish(10);
  EXPECT_FALSE(accepts(0, {batch(1)}));
}

TEST_F(ExpiryTest, AConsumerPassesOnlyExpiredRecords) {
  expire(2);
  finish(10);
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
  finish(10);
  EXPECT_TRUE(accepts(2, {cut(1)}));
  EXPECT_FALSE(accepts(4, {cut(2)}));
}

TEST_F(ExpiryTest, NoMarkerStandsForExpiredRecords) {
  expire(2);
  finish(10);
  EXPECT_FALSE(accepts(1, {BatchFacts{.base = Offset(3), .count = 1, .is_control = true}}));
}

TEST_F(ExpiryTest, AnExpiredMessageLeavesNoHole) {
  expire(2);
  EXPECT_FALSE(accepts(0, {batch(0), batch(2)}));
}

TEST_F(ExpiryTest, AnExpiredJobLeavesAHoleOnlyIfItIsFinished) {
  expire(3);
  finish(4);
  EXPECT_TRUE(accepts(0, {batch(0), batch(2)}));
  EXPECT_FALSE(accepts(0, {batch(0), batch(3)}));
}

TEST_F(ExpiryTest, AClockThatWasAheadStillCounts) {
  expire(1);
  finish(10);
  watch.expiry.clock_shows(kRetentionMs + 300, kRetentionMs + 100);
  watch.expiry.clock_shows(0, kRetentionMs + 200);
  EXPECT_TRUE(accepts(0, {batch(4)}));
}

}  // namespace
}  // namespace kontiki::sim
