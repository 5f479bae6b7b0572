// A queue with queue.unique.ms stores one job for each id.

#include "kafka/job_headers.h"
#include "queue_fixture.h"

#include <gmock/gmock.h>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using testing::ElementsAre;
using testing::HasSubstr;

class UniqueJobsTest : public QueuesTest {
 protected:
  static constexpr ProducerId kProducer{7};

  UniqueJobsTest() {
    set_topic("queue.enable", "true");
    set_topic("queue.unique.ms", "60000");
  }
  // Each letter is a job with that id; a dash is a job without one.
  Slice jobs(std::string_view ids, ProducerStamp producer = {}, std::int16_t attributes = 0) {
    std::vector<NewRecord> records;
    for (const char letter : ids) {
      const std::string id(1, letter);
      records.push_back(letter == '-' ? record(id) : record(id, kafka::kUniqueIdHeader, id));
    }
    return batch_from(records, producer, attributes);
  }
  // The base offset, and each record's offset if there were repeats. Those have a star.
  static std::string shown(const kafka::ProduceResponse::Partition& answer) {
    if (answer.error_code != ErrorCode::kNone) return kafka::to_string(answer.error_code);
    std::string text = std::to_string(answer.base_offset);
    for (const auto& one : answer.records) text += fmt::format(" {}{}", one.offset, one.is_repeat ? "*" : "");
    return text;
  }
  std::string sent(const Slice& batch) { return shown(try_send(batch)); }
  std::string stored() {
    std::string ids;
    for (const std::string& one : moved("t")) ids += one.front();
    return ids;
  }
  void tell(TransactionEvent::Kind kind, std::uint32_t number) {
    host().tell({.kind = kind, .producer = kProducer, .number = number}, [](bool) {});
    run(1);
  }
};

TEST_F(UniqueJobsTest, ARepeatIsAnsweredWithItsOriginalAndNotStored) {
  EXPECT_EQ(sent(jobs("ab")), "0");
  EXPECT_EQ(sent(jobs("b")), "1 1*");
  EXPECT_EQ(sent(jobs("ca-c-")), "-1 2 0* 3 2* 4");
  EXPECT_EQ(sent(kafka::compressed(jobs("adb"), Codec::kGzip)), "-1 0* 5 1*");
  EXPECT_EQ(stored(), "abc--d");
  EXPECT_EQ(host().partition().high_watermark(), Offset(6)) << "a repeat takes no offset";
}

TEST_F(UniqueJobsTest, AnEmptyIdIsRefused) {
  const auto answer = try_send(batch_from(std::vector{record("a"), record("b", kafka::kUniqueIdHeader, "")}));
  EXPECT_EQ(answer.error_code, ErrorCode::kInvalidRecord);
  EXPECT_THAT(answer.error_message.value_or(""), HasSubstr("x-opt-unique-id is empty"));
  EXPECT_EQ(answer.record_errors.at(0).batch_index, 1);
}

TEST_F(UniqueJobsTest, TheRepeatOfAnUncommittedJobIsAnsweredAfterIt) {
  std::vector<std::string> answers;
  PartitionHost& at = host();
  for (const char* name : {"original", "repeat"})
    at.produce(jobs("a"), INT64_MAX / 2, [&answers, name](const ProduceResult& result) {
      answers.push_back(fmt::format("{} {} {}", name, result.base_offset, result.records.size()));
    });
  EXPECT_THAT(answers, ElementsAre());
  run(1);
  EXPECT_THAT(answers, ElementsAre("original 0 0", "repeat 0 1"));
}

TEST_F(UniqueJobsTest, IdsOutlastTheLeaderAndARestart) {
  EXPECT_EQ(sent(jobs("ab")), "0");
  const std::size_t first = leader();
  world.crash(first);
  run(2);
  EXPECT_EQ(sent(jobs("b")), "1 1*");
  world.start(first);
  restart_all();
  EXPECT_EQ(sent(jobs("ac")), "-1 0* 2");
}

TEST_F(UniqueJobsTest, AnIdempotentProducerGoesOnBehindItsRepeats) {
  EXPECT_EQ(sent(jobs("a")), "0");
  const auto batches = [&] {
    return std::vector{sent(jobs("aa", {kProducer, 0, 0})), sent(jobs("bac", {kProducer, 0, 2})),
                       sent(jobs("c", {kProducer, 0, 5})), sent(jobs("d", {kProducer, 0, 6}))};
  };
  const auto answers = ElementsAre("-1 0* 0*", "-1 1 0* 2", "2 2*", "3");
  EXPECT_THAT(batches(), answers);
  world.crash(leader());
  run(2);
  EXPECT_THAT(batches(), answers) << "a retry gets the first answer";
  EXPECT_EQ(sent(jobs("e", {kProducer, 0, 7})), "4");
  EXPECT_EQ(stored(), "abcde");
}

TEST_F(UniqueJobsTest, BatchesInFlightKeepTheirSequences) {
  std::vector<ErrorCode> errors;
  PartitionHost& at = host();
  std::int32_t sequence = 0;
  for (const std::string_view ids : {"a", "aa", "ab", "c"}) {
    at.produce(jobs(ids, {kProducer, 0, sequence}), INT64_MAX / 2,
               [&](const ProduceResult& result) { errors.push_back(result.error); });
    sequence += static_cast<std::int32_t>(ids.size());
  }
  run(1);
  EXPECT_EQ(errors, std::vector(4, ErrorCode::kNone));
  EXPECT_EQ(stored(), "abc");
}

TEST_F(UniqueJobsTest, OnlyACommittedTransactionMakesRepeats) {
  using enum TransactionEvent::Kind;
  tell(kBegin, 1);
  EXPECT_EQ(sent(jobs("a", {kProducer, 0, 0}, kTransactionalBatch)), "0");
  EXPECT_EQ(sent(jobs("ab", {kProducer, 0, 1}, kTransactionalBatch)), "0 0* 1");
  EXPECT_EQ(try_send(jobs("a")).error_code, ErrorCode::kNotEnoughReplicas);
  tell(kAbort, 1);
  EXPECT_EQ(sent(jobs("a")), "3");
  tell(kBegin, 2);
  EXPECT_EQ(sent(jobs("ab", {kProducer, 0, 3}, kTransactionalBatch)), "3 3* 4");
  tell(kCommit, 2);
  EXPECT_EQ(sent(jobs("b")), "4 4*");
}

TEST_F(UniqueJobsTest, AnIdEndsWithItsTimeOrAPurge) {
  EXPECT_EQ(sent(jobs("a")), "0");
  run(50);
  EXPECT_EQ(sent(jobs("a")), "0 0*");
  run(11);
  EXPECT_EQ(sent(jobs("a")), "1") << "a repeat does not start the time anew";
  host().delete_records(PartitionHost::kAllRecords, world.sim().now_us() + kSecond, [](ErrorCode, Offset) {});
  run(1);
  EXPECT_EQ(sent(jobs("a")), "2");
  run(125);
  EXPECT_EQ(host().partition().uniqueness().applied.size(), 0u) << "an idle queue frees its ids";
}

}  // namespace
}  // namespace kontiki::broker
