// The room intake without a cluster: refusals, the budget, and the rewriting.

#include "broker/intake/intake.h"

#include "broker/intake/recent_batches.h"
#include "kafka/compression.h"
#include "kafka/job_headers.h"
#include "model/record_headers.h"
#include "model/time_headers.h"

#include <gmock/gmock.h>

#include <ranges>
#include <string>
#include <vector>

namespace kontiki::broker::intake {
namespace {

using kafka::ErrorCode;
using testing::ElementsAre;
using testing::HasSubstr;

constexpr std::int64_t kIntakeNowMs = 1'800'000'000'000;
constexpr std::size_t kIntakeBatchBytesMax = 1u << 20;
constexpr std::size_t kIntakeBytesPerSecond = 4'000'000;
constexpr std::array kEveryCodec = {Codec::kNone, Codec::kGzip, Codec::kSnappy, Codec::kLz4, Codec::kZstd};

class IntakeTest : public testing::Test {
 protected:
  IntakeTest() {
    partition.set_config({.message_timestamp_before_max_ms = 3'600'000});
    partition.become_leader(Term(1));
    Entry start;
    start.header.index = Index(1);
    start.header.term = Term(1);
    start.header.base_offset = Offset(0);
    start.header.kind = EntryKind::kTermStart;
    partition.apply(start);
    apply(metadata::RaiseLevel{metadata::kLevelMax});
  }
  void apply(metadata::CommandBody command) {
    Entry entry;
    entry.header.index = Index(++commands);
    entry.header.kind = EntryKind::kCommand;
    entry.payload = metadata::encode({Uuid(), std::move(command)});
    EXPECT_EQ(cluster.apply(entry).outcome.error, metadata::Error::kNone);
  }
  void be_queue() {
    topic = metadata::topic_settings({{"queue.enable", "true"}, {"queue.unique.ms", "60000"}});
  }

  static NewRecord job(std::string_view header = {}, std::string_view text = {}, std::int64_t age_ms = 0) {
    NewRecord made(kIntakeNowMs - age_ms, as_bytes("key"), as_bytes("value"));
    if (!header.empty()) made.add({header, as_bytes(text)});
    return made;
  }
  static NewRecord without_key() { return {kIntakeNowMs, std::nullopt, as_bytes("value")}; }
  static NewRecord of_size(std::size_t bytes) {
    return {kIntakeNowMs, as_bytes("key"), as_bytes(std::string(bytes, 'x'))};
  }

  // As PartitionHost does it.
  Outcome arrive(const std::vector<NewRecord>& records, Codec codec, Origin origin = Origin::kProducer) {
    const Slice batch = kafka::compressed(batch_from(records), codec);
    const Arrival arrival{origin, LogId(1), partition, topic.queue, cluster, Offset(0), kIntakeNowMs};
    const Budget budget{allowance, now_us, kIntakeBatchBytesMax};
    const partition::Admission admission =
        origin == Origin::kMove ? partition.admit_moved(*RecordBatchView::parse(batch.bytes()), kIntakeNowMs)
                                : partition.admit(batch, kIntakeNowMs);
    if (admission.error != partition::AdmitError::kInvalidTimestamp)
      return take_in(batch, admission, CheckList::of(topic), arrival, budget);
    const auto refusal = name_bad_records(batch, admission, CheckList::of(topic), arrival, budget);
    return refusal ? Outcome(*refusal) : Outcome(Postponed{});
  }
  static std::vector<std::int32_t> named(const Outcome& outcome) {
    const auto places = std::get<Refusal>(outcome).records | std::views::keys;
    return {places.begin(), places.end()};
  }
  // The ages of the records, as consumers will see them.
  std::vector<std::int64_t> ages_ms(const Outcome& outcome) const {
    const auto& accepted = std::get<Accepted>(outcome);
    partition.stamp(accepted.batch.writable(), accepted.admission);
    const RecordBatchView batch = RecordBatchView::validate(accepted.batch.bytes()).value();
    EXPECT_EQ(static_cast<std::int32_t>(accepted.admission.offset_count), batch.record_count());
    EXPECT_EQ(accepted.admission.max_timestamp, batch.max_timestamp());
    std::vector<std::int64_t> ages;
    EXPECT_TRUE(kafka::unpack_each(batch, kIntakeBatchBytesMax, [&](const RecordBatchView::Record& record) {
      ages.push_back(kIntakeNowMs - (batch.is_log_append_time() ? batch.max_timestamp() : record.timestamp));
      return true;
    }));
    return ages;
  }
  std::size_t spent() { return kIntakeBytesPerSecond - allowance.left(now_us); }

  metadata::TopicSettings topic;
  metadata::Cluster cluster;
  std::uint64_t commands = 0;
  partition::Partition partition;
  Allowance allowance{kIntakeBytesPerSecond};
  std::int64_t now_us = 0;
};

TEST_F(IntakeTest, AnOrderedQueueRefusesADelayThatWouldCostAJobItsPlace) {
  topic = metadata::topic_settings({{"queue.enable", "true"}, {"queue.ordered", "true"}});
  NewRecord passed = job(kDeliveryDelayHeader, "900001"), keyless = without_key();
  passed.add({kKeepsPlaceHeader, as_bytes(std::string_view("false"))});
  keyless.add({kDeliveryDelayHeader, as_bytes(std::string_view("900001"))});
  const Outcome outcome =
      arrive({job(kDeliveryDelayHeader, "900000"), job(kDeliveryDelayHeader, "900001"), passed, keyless,
              job(kDeliveryTimeHeader, std::to_string(kIntakeNowMs + 900'001))},
             Codec::kNone);
  EXPECT_THAT(named(outcome), ElementsAre(1, 4));
}

TEST_F(IntakeTest, EachCheckNamesAllItsBadRecordsWithEachCodec) {
  struct Case {
    metadata::Configs configs;
    NewRecord bad;
    ErrorCode error;
    const char* message;
  };
  const metadata::Configs queue = {{"queue.enable", "true"}, {"queue.unique.ms", "1"}};
  const std::vector<Case> cases = {
      {{}, job({}, {}, 86'400'000), ErrorCode::kInvalidTimestamp, "too far in the past"},
      {{}, job({}, {}, -86'400'000), ErrorCode::kInvalidTimestamp, "too far in the future"},
      {{{"cleanup.policy", "compact"}}, without_key(), ErrorCode::kInvalidRecord, "needs a key"},
      {{{"record.ttl.enable", "true"}}, job(kTtlHeader, "soon"), ErrorCode::kInvalidRecord, "header ttl"},
      {{{"delivery.topic", "out"}}, job(kDeliveryTimeHeader, "x"), ErrorCode::kInvalidRecord, "milliseconds"},
      {queue, job(kDeliveryDelayHeader, "-1"), ErrorCode::kInvalidRecord, "not negative"},
      {queue, job(kafka::kUniqueIdHeader, ""), ErrorCode::kInvalidRecord, "is empty"},
  };
  const std::vector<std::vector<std::int32_t>> patterns = {{0, 1, 2, 3, 4}, {0, 3}, {1, 3}, {4}};
  for (const Case& one : cases)
    for (const Codec codec : kEveryCodec)
      for (const auto& places : patterns) {
        SCOPED_TRACE(testing::Message() << one.message << ", codec " << static_cast<int>(codec));
        topic = metadata::topic_settings(one.configs);
        std::vector records(5, job());
        for (const std::int32_t place : places) records[static_cast<std::size_t>(place)] = one.bad;
        const Outcome outcome = arrive(records, codec);
        EXPECT_EQ(named(outcome), places);
        EXPECT_EQ(std::get<Refusal>(outcome).error, one.error);
        EXPECT_THAT(std::get<Refusal>(outcome).message, HasSubstr(one.message));
      }
}

TEST_F(IntakeTest, OneRefusalHasTheMistakesOfAllChecks) {
  be_queue();
  for (const Codec codec : kEveryCodec) {
    const Outcome outcome = arrive(
        {job(kafka::kUniqueIdHeader, ""), job(), job(kTtlHeader, "x"), job({}, {}, -86'400'000)}, codec);
    ASSERT_THAT(named(outcome), ElementsAre(0, 2, 3));
    const auto& records = std::get<Refusal>(outcome).records;
    EXPECT_THAT(records.at(0).value_or(""), HasSubstr("is empty"));
    EXPECT_THAT(records.at(2).value_or(""), HasSubstr("header ttl"));
    EXPECT_THAT(records.at(3).value_or(""), HasSubstr("future"));
  }
}

TEST_F(IntakeTest, ARefusalNamesAllRecordsOfALargeBatchAndHasABound) {
  topic.is_compacted = true;
  EXPECT_EQ(named(arrive(std::vector(10'000, without_key()), Codec::kZstd)).size(), 10'000u);
  const Outcome outcome = arrive(std::vector(Refusal::kRecordsMax + 1, without_key()), Codec::kZstd);
  EXPECT_EQ(named(outcome).size(), Refusal::kRecordsMax);
  EXPECT_EQ(std::get<Refusal>(outcome).records.rbegin()->second, std::nullopt);
}

TEST_F(IntakeTest, OnlyAJobWithARelativeDelayGetsTheBrokersTime) {
  be_queue();
  const NewRecord delayed = job(kDeliveryDelayHeader, "100", 5'000);
  const NewRecord at_a_time = job(kDeliveryTimeHeader, std::to_string(kIntakeNowMs + 9), 7'000);
  const NewRecord with_id = job(kafka::kUniqueIdHeader, "a", 8'000);
  for (const Codec codec : kEveryCodec) {
    SCOPED_TRACE(static_cast<int>(codec));
    EXPECT_THAT(ages_ms(arrive({job(kTtlHeader, "60000", 600'000), delayed}, codec)),
                ElementsAre(600'000, 0));
    EXPECT_THAT(ages_ms(arrive({delayed, job({}, {}, -1'000), at_a_time}, codec)),
                ElementsAre(0, -1'000, 7'000));
    EXPECT_THAT(ages_ms(arrive({job({}, {}, 1), at_a_time}, codec)), ElementsAre(1, 7'000));
    EXPECT_THAT(ages_ms(arrive({delayed, delayed}, codec)), ElementsAre(0, 0));
    const Outcome with_repeat = arrive({with_id, with_id, delayed}, codec);
    EXPECT_THAT(ages_ms(with_repeat), ElementsAre(8'000, 0));
    EXPECT_EQ(RecordBatchView::parse(std::get<Accepted>(with_repeat).batch.bytes())->codec(), codec);
  }
}

TEST_F(IntakeTest, AQueuesBatchIsChargedOnceAndAnUncompressedOneNever) {
  be_queue();
  const std::vector records = {job(kafka::kUniqueIdHeader, "a"), job(kafka::kUniqueIdHeader, "a"),
                               job(kDeliveryDelayHeader, "5"), of_size(1'000)};
  EXPECT_TRUE(std::holds_alternative<Accepted>(arrive(records, Codec::kNone)));
  EXPECT_EQ(spent(), 0u);
  EXPECT_TRUE(std::holds_alternative<Accepted>(arrive(records, Codec::kZstd)));
  EXPECT_EQ(spent(), batch_from(records).size() - RecordBatchView::kHeaderBytes);
}

TEST_F(IntakeTest, APlainTopicHasNoCheckForAnUncompressedBatch) {
  EXPECT_EQ(CheckList::of(topic).rows(Origin::kProducer, false), 0);
}

TEST_F(IntakeTest, UnderLoadAQueuesBatchWaitsAndAnotherIsStoredUnchecked) {
  allowance.take(kIntakeBytesPerSecond);
  topic.is_compacted = true;
  EXPECT_TRUE(std::holds_alternative<Accepted>(arrive({without_key()}, Codec::kZstd)));
  be_queue();
  EXPECT_TRUE(std::holds_alternative<Postponed>(arrive({job(kTtlHeader, "x")}, Codec::kZstd)));
  now_us += 300'000;
  EXPECT_THAT(named(arrive({job(kTtlHeader, "x")}, Codec::kZstd)), ElementsAre(0));
}

TEST_F(IntakeTest, PlainTopicsLeaveBudgetToQueues) {
  for (int i = 0; i < 10; ++i)
    EXPECT_TRUE(std::holds_alternative<Accepted>(arrive({of_size(900'000)}, Codec::kZstd)));
  be_queue();
  EXPECT_TRUE(std::holds_alternative<Accepted>(arrive({of_size(900'000)}, Codec::kZstd)));
}

TEST_F(IntakeTest, OnlyAQueueRefusesABatchThatIsTooLargeToUnpack) {
  EXPECT_TRUE(std::holds_alternative<Accepted>(arrive({of_size(kIntakeBatchBytesMax)}, Codec::kZstd)));
  be_queue();
  EXPECT_EQ(std::get<Refusal>(arrive({of_size(kIntakeBatchBytesMax)}, Codec::kZstd)).error,
            ErrorCode::kMessageTooLarge);
}

TEST_F(IntakeTest, AMovedBatchIsNeitherRefusedNorRewritten) {
  be_queue();
  topic.is_compacted = true;
  const std::vector records = {without_key(), job(kTtlHeader, "x", 86'400'000),
                               job(kafka::kUniqueIdHeader, ""), job(kDeliveryDelayHeader, "5", 1)};
  EXPECT_EQ(std::get<Accepted>(arrive(records, Codec::kNone, Origin::kMove)).batch, batch_from(records));
}

TEST_F(IntakeTest, RecentBatchesHaveTheNewestRecordsWithinTheirBound) {
  RecentBatches recent;
  const auto add = [&](std::size_t bytes) {
    const Slice plain = batch_from(std::vector{of_size(bytes)});
    const Slice batch = kafka::compressed(plain, Codec::kLz4),
                records = plain.sub(RecordBatchView::kHeaderBytes);
    recent.add(batch, records);
    return std::pair(batch, records);
  };
  const auto is_kept = [&](const std::pair<Slice, Slice>& added) {
    const Slice records = recent.decompress(*RecordBatchView::parse(added.first.bytes()), 8u << 20).value();
    EXPECT_EQ(records, added.second);
    return records.data() == added.second.data();
  };
  const auto first = add(5u << 20), second = add(100);
  EXPECT_TRUE(is_kept(first));
  const auto third = add(4u << 20);
  EXPECT_FALSE(is_kept(first));
  EXPECT_TRUE(is_kept(second) && is_kept(third));
}

}  // namespace
}  // namespace kontiki::broker::intake
