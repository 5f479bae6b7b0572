// A fetch waits for partitions of four shards, and one of the shards wakes it.
#include "broker/replicas/partition_host.h"
#include "broker/shard_broker.h"
#include "world.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::broker {
namespace {

class FetchWake : public testing::Test {
 protected:
  static constexpr std::size_t kShards = 4;
  static constexpr std::int32_t kPartitions = 16;
  static constexpr std::int32_t kWaitMs = 20'000;
  static constexpr std::int32_t kValueBytes = 1000;

  // Each partition gets one record, which the consumer has read. Both clients are connected to shard 0.
  void SetUp() override {
    world_.create_topic("t", kPartitions, 1);
    for (std::int32_t i = 0; i < kPartitions; ++i) {
      of_shard_[world_.broker(0).shard(0).shard_of(world_.group("t", i))].push_back(i);
      world_.client(0).call(produce_of("t", i, batch_of({"old"})), kProduceVersion);
    }
    for (const auto& partitions : of_shard_) ASSERT_GE(partitions.size(), 2U);
    consumer_ = client_of_shard_0(1);
    producer_ = client_of_shard_0(2);
  }

  void send_fetch(std::int32_t min_bytes) {
    auto request = fetch_of("t", 0, 0, kWaitMs, min_bytes);
    request.topics[0].partitions.clear();
    for (std::int32_t i = 0; i < kPartitions; ++i)
      request.topics[0].partitions.push_back(
          {.partition = i, .fetch_offset = 1, .partition_max_bytes = 1 << 20});
    fetch_id_ = consumer_->send(request, kFetchVersion);
  }

  void begin_fetch(std::int32_t min_bytes) {
    send_fetch(min_bytes);
    expect_no_answer();
  }

  void expect_no_answer() {
    world_.sim().run_for(kSecond / 10);
    EXPECT_EQ(consumer_->answers(), 0U);
  }

  // One request, with one record for each of the partitions.
  void produce(const std::vector<std::int32_t>& partitions) {
    const Slice batch = batch_of({std::string(kValueBytes, 'x')});
    auto request = produce_of("t", 0, batch);
    auto& parts = request.topic_data[0].partition_data;
    parts.clear();
    for (const std::int32_t partition : partitions) {
      parts.push_back(produce_of("t", partition, batch).topic_data[0].partition_data[0]);
      ++produced_[static_cast<std::size_t>(partition)];
    }
    producer_->send(request, kProduceVersion);
  }

  // The answer has all new records, and the watermarks of all partitions.
  void expect_all_records(std::int64_t within_us = kSecond / 10) {
    const auto response = consumer_->try_receive<kafka::FetchRequest>(fetch_id_, kFetchVersion, within_us);
    if (!response) FAIL() << "the fetch still waits";
    std::vector<std::int64_t> records;
    for (const auto& partition : response->responses.at(0).partitions) {
      records.push_back(std::ssize(records_of(partition)));
      EXPECT_EQ(partition.partition_index, std::ssize(records) - 1);
      EXPECT_EQ(partition.error_code, kafka::ErrorCode::kNone);
      EXPECT_EQ(partition.high_watermark, 1 + records.back());
      EXPECT_EQ(partition.log_start_offset, 0);
    }
    EXPECT_EQ(records, produced_);
  }

  World& world() { return world_; }
  std::int32_t partition_of(std::size_t shard, std::size_t i = 0) const { return of_shard_[shard][i]; }

 private:
  std::unique_ptr<TestClient> client_of_shard_0(std::int64_t connections) {
    for (;;) {
      auto client = std::make_unique<TestClient>(world_.sim(), World::name(0), 9092);
      world_.sim().run_for(kSecond);
      if (std::cmp_equal(world_.broker(0).shard(0).collect().connections, connections)) return client;
    }
  }

  World world_{{.shards = kShards}};
  std::vector<std::vector<std::int32_t>> of_shard_{kShards};
  std::vector<std::int64_t> produced_ = std::vector<std::int64_t>(kPartitions);
  std::unique_ptr<TestClient> consumer_;
  std::unique_ptr<TestClient> producer_;
  std::int32_t fetch_id_ = 0;
};

TEST_F(FetchWake, TheAnswerWaitsForNoOtherShard) {
  begin_fetch(1);
  world().node(0).executor(2).pause();
  world().node(0).executor(3).pause();
  produce({partition_of(1)});
  expect_all_records();
  world().node(0).executor(2).resume();
  world().node(0).executor(3).resume();
}

TEST_F(FetchWake, TheRecordsOfOneFlushComeInOneAnswer) {
  begin_fetch(1);
  produce({partition_of(1, 0), partition_of(1, 1)});
  expect_all_records();
}

TEST_F(FetchWake, RecordsOfSeveralShardsAddUpToMinBytes) {
  begin_fetch(4 * kValueBytes);
  // The second partition of shard 1 wakes the fetch after that shard was read without an answer.
  for (const std::int32_t partition : {partition_of(1, 0), partition_of(2), partition_of(1, 1)}) {
    produce({partition});
    expect_no_answer();
  }
  produce({partition_of(3)});
  expect_all_records();
}

TEST_F(FetchWake, AShardWakesTheFetchWhileAnotherShardIsRead) {
  begin_fetch(3 * kValueBytes);
  produce({partition_of(1)});
  expect_no_answer();
  world().node(0).executor(1).pause();  // each read visits it, since it has a record
  for (const std::size_t shard : {2U, 3U}) {
    produce({partition_of(shard)});
    expect_no_answer();
  }
  world().node(0).executor(1).resume();
  expect_all_records();
}

TEST_F(FetchWake, AShardWakesTheFetchBeforeAllShardsWatchIt) {
  send_fetch(1);
  PartitionHost& first = *world().host(0, "t", 0);
  ASSERT_TRUE(world().wait([&] { return !first.reader().purgatory().empty(); }));
  const std::size_t other = first.shard().number() == 3 ? 2 : 3;
  world().node(0).executor(other).pause();
  produce({0});
  expect_no_answer();
  world().node(0).executor(other).resume();
  expect_all_records();
}

TEST_F(FetchWake, TheAnswerAtTheEndOfTheWaitHasAllWatermarks) {
  begin_fetch(2 * kValueBytes);
  produce({partition_of(2)});
  expect_no_answer();
  expect_all_records(std::int64_t{kWaitMs} * 1000);
}

TEST_F(FetchWake, AnAnsweredFetchLeavesAllPurgatories) {
  begin_fetch(1);
  produce({partition_of(1)});
  expect_all_records();
  world().sim().run_for(kSecond / 10);
  for (std::int32_t i = 0; i < kPartitions; ++i)
    EXPECT_TRUE(world().host(0, "t", i)->reader().purgatory().empty());
}

}  // namespace
}  // namespace kontiki::broker
