// A topic stores its batches in the codec of its compression.type, and nothing else about them changes.

#include "broker/intake/intake.h"
#include "kafka/compression.h"
#include "kafka/job_headers.h"
#include "model/record_headers.h"
#include "partition/scheduled_jobs.h"

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

namespace kontiki::broker::intake {
namespace {

class RecodingTest : public testing::Test {
 protected:
  static constexpr std::int64_t kNowMs = 1'800'000'000'000;
  static constexpr std::size_t kBatchBytesMax = 1u << 20;
  static constexpr std::size_t kBytesPerSecond = 16'000'000;

  RecodingTest() {
    partition.become_leader(Term(1));
    Entry start;
    start.header.index = Index(1);
    start.header.term = Term(1);
    start.header.base_offset = Offset(0);
    start.header.kind = EntryKind::kTermStart;
    partition.apply(start);
  }
  void start(const metadata::Configs& configs) { topic = metadata::topic_settings(configs); }

  static NewRecord of_text(const std::string& value) { return {kNowMs, as_bytes("key"), as_bytes(value)}; }
  static Slice plain(std::size_t bytes = 10'000, ProducerStamp producer = {}) {
    return batch_from(std::vector{of_text(std::string(bytes, 'x')), of_text("last")}, producer);
  }
  Outcome arrive(const Slice& batch, Origin origin = Origin::kProducer) {
    const Arrival arrival{origin, LogId(1), partition, topic.queue, cluster, Offset(0), kNowMs};
    const partition::Admission admission =
        origin == Origin::kMove ? partition.admit_moved(view(batch), kNowMs) : partition.admit(batch, kNowMs);
    EXPECT_EQ(admission.verdict, partition::Admission::Verdict::kAppend) << admission.message;
    return take_in(batch, admission, CheckList::of(topic), arrival, {allowance, now_us, kBatchBytesMax});
  }
  Slice stored(const Slice& batch, Origin origin = Origin::kProducer) {
    return std::get<Accepted>(arrive(batch, origin)).batch;
  }
  Codec stored_codec(const Slice& batch, Origin origin = Origin::kProducer) {
    return view(stored(batch, origin)).codec();
  }
  static RecordBatchView view(const Slice& batch) { return RecordBatchView::validate(batch.bytes()).value(); }
  // The whole batch without compression.
  static std::string opened(const Slice& batch) {
    const RecordBatchView header = view(batch);
    const Slice records = kafka::decompress(header.codec(), header.records(), 4 * kBatchBytesMax).value();
    return std::string(
        as_text(with_records(header, records.bytes(), header.record_count(), Codec::kNone).bytes()));
  }

  metadata::TopicSettings topic;
  metadata::Cluster cluster;
  partition::Partition partition;
  Allowance allowance{kBytesPerSecond};
  std::int64_t now_us = 0;
};

TEST_F(RecodingTest, EachCodecBecomesTheTopicsWithTheSameHeaderAndRecords) {
  const std::map<std::string, Codec> codecs = {{"uncompressed", Codec::kNone},
                                               {"gzip", Codec::kGzip},
                                               {"snappy", Codec::kSnappy},
                                               {"lz4", Codec::kLz4},
                                               {"zstd", Codec::kZstd}};
  const Slice sent = plain(10'000, {ProducerId(7), 0, 0});
  for (const auto& [producers_name, of_producer] : codecs) {
    const Slice arriving = kafka::compressed(sent, of_producer);
    start({});
    EXPECT_EQ(stored_codec(arriving), of_producer);
    for (const auto& [name, of_topic] : codecs) {
      SCOPED_TRACE(testing::Message() << producers_name << " to " << name);
      start({{"compression.type", name}});
      const Slice batch = stored(arriving);
      EXPECT_EQ(view(batch).codec(), of_topic);
      EXPECT_EQ(opened(batch), opened(sent));
      EXPECT_EQ(batch.data() == arriving.data(), of_topic == of_producer);
    }
  }
}

TEST_F(RecodingTest, TheTopicsLevelCounts) {
  std::string text;
  for (int number = 0; number < 3000; ++number) text += "word" + std::to_string(number * number % 311);
  const auto size_at = [&](const char* level) {
    start({{"compression.type", "zstd"}, {"compression.zstd.level", level}, {"compression.gzip.level", "1"}});
    return stored(batch_from(std::vector{of_text(text)})).size();
  };
  EXPECT_LT(size_at("3"), size_at("-131072"));
}

TEST_F(RecodingTest, WithoutBudgetAProducersBatchWaitsAndAMovedOneIsStored) {
  start({{"compression.type", "zstd"}});
  allowance.take(kBytesPerSecond);
  EXPECT_TRUE(std::holds_alternative<Postponed>(arrive(plain())));
  EXPECT_TRUE(std::holds_alternative<Postponed>(arrive(kafka::compressed(plain(), Codec::kLz4))));
  EXPECT_EQ(stored_codec(kafka::compressed(plain(), Codec::kZstd)), Codec::kZstd);
  EXPECT_EQ(stored_codec(plain(), Origin::kMove), Codec::kNone);
  now_us += 100'000;
  EXPECT_EQ(stored_codec(plain()), Codec::kZstd);
  EXPECT_EQ(stored_codec(plain(), Origin::kMove), Codec::kZstd);
}

TEST_F(RecodingTest, ABurstEndsLongBeforeTheSavedBudgetOfASecond) {
  start({{"compression.type", "zstd"}});
  const Slice batch = plain(100'000);
  int taken = 0;
  while (taken < 1000 && std::holds_alternative<Accepted>(arrive(batch))) ++taken;
  EXPECT_EQ(taken, 16) << "each costs 200 KB of the 3 MiB above the reserve";
}

TEST_F(RecodingTest, ABatchThatWouldBeTooLargeKeepsItsCodec) {
  partition.set_config({.max_message_bytes = 5'000});
  start({{"compression.type", "uncompressed"}});
  EXPECT_EQ(stored_codec(kafka::compressed(plain(6'000), Codec::kGzip)), Codec::kGzip);
  EXPECT_EQ(stored_codec(kafka::compressed(plain(4'000), Codec::kGzip)), Codec::kNone);
}

TEST_F(RecodingTest, ABatchThatNoBrokerCouldUnpackKeepsItsCodec) {
  partition.set_config({.max_message_bytes = 4 * kBatchBytesMax});
  start({{"compression.type", "zstd"}});
  EXPECT_EQ(stored_codec(plain(kBatchBytesMax)), Codec::kNone);
  EXPECT_EQ(stored_codec(kafka::compressed(plain(kBatchBytesMax), Codec::kGzip)), Codec::kGzip);
}

TEST_F(RecodingTest, AQueueCompressesABatchWithoutItsRepeats) {
  start({{"compression.type", "zstd"}, {"queue.enable", "true"}, {"queue.unique.ms", "60000"}});
  NewRecord job = of_text("value");
  job.add({kafka::kUniqueIdHeader, as_bytes("a")});
  for (const Codec codec : {Codec::kNone, Codec::kGzip}) {
    const auto accepted =
        std::get<Accepted>(arrive(kafka::compressed(batch_from(std::vector{job, job}), codec)));
    const Slice alone = batch_from(std::vector{job});
    EXPECT_EQ(view(accepted.batch).codec(), Codec::kZstd);
    EXPECT_EQ(opened(accepted.batch), opened(alone));
    EXPECT_EQ(as_text(accepted.unpacked.bytes()), as_text(view(alone).records()));
  }
}

TEST_F(RecodingTest, AMirrorStillRecognisesTheJobOfASchedule) {
  start({{"compression.type", "zstd"}, {"queue.enable", "true"}});
  const Slice job = plain(100, partition::schedule_stamp(Index(5), kNowMs));
  EXPECT_TRUE(partition::is_scheduled_job(view(stored(job, Origin::kMove))));
}

}  // namespace
}  // namespace kontiki::broker::intake
