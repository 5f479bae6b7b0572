// The checkers of retention refuse records that go early, go out of order, or return.

#include "sim/check/retained_records.h"

#include "model/record_batch.h"
#include "sim/check/high_watermark.h"

#include <gmock/gmock.h>

#include <algorithm>
#include <optional>
#include <vector>

namespace kontiki::sim {
namespace {

using testing::HasSubstr;
using testing::IsEmpty;

// Each record is a batch of its own.
class RetainedRecordsTest : public testing::Test {
 protected:
  RetainedRecordsTest() { records.follow(key.topic, {.may_be_compacted = true}); }

  static Slice batch_at(std::size_t offset, const RecordToBuild& record) {
    const Slice batch = build_batch({&record, 1});
    Buffer stamped(batch.size());
    std::ranges::copy(batch.bytes(), stamped.data());
    stamp(stamped.span(), Offset(static_cast<std::int64_t>(offset)), 0);
    return stamped;
  }
  void write(const char* name, std::optional<std::string> value, std::int64_t timestamp_ms) {
    log.push_back(batch_at(log.size(), {name, std::move(value), timestamp_ms}));
    records.acknowledged(key, Offset(std::ssize(log) - 1), log.back().bytes());
  }
  void two_brokers_expire(std::int64_t through_ms) {
    for (const std::size_t node : {0U, 1U}) records.expires(key.topic, node, through_ms);
  }
  std::string judge_start(std::int64_t start) {
    records.starts_at(key, Offset(start));
    return records.check_starts();
  }
  std::string judge_log(std::int64_t start, const std::vector<std::size_t>& offsets) const {
    std::vector<Slice> batches;
    batches.reserve(offsets.size());
    for (const std::size_t offset : offsets) batches.push_back(log.at(offset));
    return records.check_log(key, Offset(start), batches);
  }

  PartitionKey key{Uuid(), 0};
  RetainedRecords records;
  std::vector<Slice> log;
};

TEST_F(RetainedRecordsTest, OneWrongBrokerExpiresNothing) {
  write("a", "1", 100);
  two_brokers_expire(50);
  records.expires(key.topic, 2, 1'000);
  EXPECT_THAT(judge_start(1), HasSubstr("has passed offset 0, 50 ms before it expires"));
  records.expires(key.topic, 0, 100);
  EXPECT_THAT(judge_start(1), IsEmpty());
}

TEST_F(RetainedRecordsTest, ABackdatedRecordTakesNoEarlierOneAlong) {
  write("a", "1", 900);
  write("b", "1", 100);
  two_brokers_expire(500);
  EXPECT_THAT(judge_start(2), HasSubstr("has passed offset 0"));
}

TEST_F(RetainedRecordsTest, AConsumerIsResetOnlyFromAnExpiredOffset) {
  write("a", "1", 100);
  write("a", "2", 200);
  write("a", "3", 300);
  two_brokers_expire(100);
  records.reset(key, Offset(0), Offset(1));
  EXPECT_THAT(records.check_starts(), IsEmpty());
  records.reset(key, Offset(1), Offset(2));
  EXPECT_THAT(records.check_starts(), HasSubstr("a consumer at offset 1 was sent to 2"));
}

TEST_F(RetainedRecordsTest, BehindTheStartOnlyCompactionTakesRecords) {
  write("a", "1", 100);
  write("b", "1", 100);
  write("a", "2", 100);
  two_brokers_expire(100);
  EXPECT_THAT(judge_log(0, {1, 2}), IsEmpty());
  EXPECT_THAT(judge_log(2, {2}), IsEmpty());
  EXPECT_THAT(judge_log(0, {0, 2}), HasSubstr("newest record of key b"));
  records.follow(key.topic, {.may_be_compacted = false});
  EXPECT_THAT(judge_log(0, {1, 2}), HasSubstr("not compacted"));
}

TEST_F(RetainedRecordsTest, ADeletionOutlastsItsValue) {
  write("a", "1", 900);
  write("a", std::nullopt, 100);
  EXPECT_THAT(judge_log(0, {0, 1}), IsEmpty());
  EXPECT_THAT(judge_log(0, {}), IsEmpty());
  EXPECT_THAT(judge_log(0, {0}), HasSubstr("is gone before its value"));
}

TEST_F(RetainedRecordsTest, AConsumerPassesOnlyReplacedRecords) {
  write("a", "1", 100);
  write("a", "2", 100);
  write("b", "1", 100);
  records.fetched(key, Offset(0), log[1].bytes());
  EXPECT_THAT(records.check_fetched(), IsEmpty());
  records.fetched(key, Offset(1), log[2].bytes());
  EXPECT_THAT(records.check_fetched(), HasSubstr("passed offset 1"));
}

TEST_F(RetainedRecordsTest, AConsumerGetsOnlyWhatWasWritten) {
  write("a", "1", 100);
  records.fetched(key, Offset(0), batch_at(0, {"a", "2", 100}).bytes());
  EXPECT_THAT(records.check_fetched(), HasSubstr("nobody wrote"));
}

TEST(SharedStartTest, ARecordThatALeaderHasDroppedNeverReturns) {
  HighWatermark leaders;
  const auto leads = [&](std::size_t node, std::uint64_t term, std::int64_t start) {
    return leaders.observe({.log_id = LogId(1),
                            .node = node,
                            .term = Term(term),
                            .serves = true,
                            .high_watermark = Offset(100),
                            .log_start = Offset(start)});
  };
  EXPECT_THAT(leads(0, 2, 100), IsEmpty());
  EXPECT_THAT(leads(1, 1, 0), IsEmpty()) << "a deposed leader does not know better";
  EXPECT_THAT(leads(2, 3, 0), HasSubstr("a leader has started at 100"));
}

}  // namespace
}  // namespace kontiki::sim
