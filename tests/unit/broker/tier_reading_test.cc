// Readers of a tiered topic notice nothing but time, and nobody else waits for the bucket.
#include "broker/log/downloads.h"
#include "kafka/messages/describe_log_dirs.h"
#include "unit/broker/share_fixture.h"
#include "unit/broker/tiered_topic.h"
#include "unit/broker/transaction_fixture.h"

#include <gmock/gmock.h>

namespace kontiki::broker {
namespace {

TEST_F(TieredTopic, RecordsThatOnlyTheBucketHasAreReadFromEachOffset) {
  create();
  produce(1000);
  ASSERT_TRUE(becomes_remote());
  produce(5);
  EXPECT_GT(objects().size(), 25U);
  EXPECT_TRUE(reads_all());
  for (const std::int64_t from : {31, 32, 999, 1000}) EXPECT_TRUE(reads_all(from));
  EXPECT_LE(world.broker(leader()).shard(0).downloads().bytes(), (1U << 20) + (80U << 10));
  restart_all();
  EXPECT_TRUE(reads_all());
  EXPECT_EQ(health(), "");
}

TEST(TieredPieces, AnObjectOfSeveralPiecesIsReadThroughACacheThatIsSmallerThanIt) {
  World::Options options = tiered_world();
  options.tier = TierOptions{.cache_bytes = 2U << 20, .object_bytes = 4U << 20};
  TieredSite site(options);
  site.create();
  site.produce(2500);
  ASSERT_TRUE(site.becomes_remote());
  EXPECT_TRUE(site.reads_all());
  for (const std::int64_t offset : {0, 700, 1999, 2499})
    EXPECT_EQ(site.look_up(site.times_ms.at(offset)).offset, offset);
  EXPECT_EQ(site.look_up(-3).offset, 2499);
}

TEST_F(TieredTopic, OffsetsAreFoundByTimeAndByTheirPlace) {
  create();
  EXPECT_EQ(look_up(-5).offset, -1);
  produce(100);
  const Slice ahead = batch_of({"ahead"}, {}, now_ms() + 20'000);
  ASSERT_EQ(only(world.client(leader()).call(produce_of("t", 0, ahead), kProduceVersion)).base_offset, 100);
  produce(99);
  ASSERT_TRUE(becomes_remote());
  EXPECT_EQ(look_up(-3).offset, 100);
  produce(3);
  for (const std::int64_t offset : {0, 1, 50, 99, 200, 202})
    EXPECT_EQ(look_up(times_ms.at(offset)).offset, offset);
  EXPECT_EQ(look_up(times_ms.at(150)).offset, 100);
  EXPECT_EQ(look_up(-2).offset, 0);
  EXPECT_EQ(look_up(-3).offset, 202);
  EXPECT_EQ(look_up(-4).offset, 200);
  EXPECT_EQ(look_up(-5).offset, 199);
  EXPECT_EQ(look_up(-6).offset, 200);
  trim(40);
  EXPECT_EQ(look_up(0).offset, 40);
}

TEST_F(TieredTopic, TheLeaderTellsItsSizesAndItsLag) {
  create({{"local.retention.ms", "-2"}});
  produce(40);
  run(100);
  const kafka::DescribeLogDirsRequest request{.topics = std::nullopt, .include_tier = true};
  const auto told = world.client(leader()).call(request, 4).results.at(0).topics.at(0).partitions.at(0);
  ASSERT_EQ(objects().size(), 1U);
  EXPECT_EQ(told.bucket_bytes, std::ssize(bucket().objects().at(objects()[0].text())));
  EXPECT_EQ(told.upload_lag_messages, 40 - objects()[0].name.end.value);
  EXPECT_NEAR(static_cast<double>(told.upload_lag_ms), 100'000, 2000);
  EXPECT_TRUE(within(3600, [&] { return host().partition().tier().end() == Offset(40); }));
  EXPECT_EQ(host().replica()->first_offset(), Offset(0));
}

TEST_F(TieredTopic, AnOutageGivesOldOffsetsAnErrorThatResetsNoConsumer) {
  create();
  produce(100);
  ASSERT_TRUE(becomes_remote());
  for (const sim::SimBucket::Faults faults : {sim::SimBucket::Faults{.refused = 100}, {.hanging = 100}}) {
    bucket().set_faults(faults);
    for (int second = 0; second < 15; ++second, run(1))
      EXPECT_EQ(fetch(0).error_code, ErrorCode::kKafkaStorageError);
    EXPECT_EQ(look_up(0).error_code, ErrorCode::kKafkaStorageError);
    EXPECT_EQ(look_up(-2).offset, 0);
    const std::int64_t live = host().partition().high_watermark().value;
    produce(3);
    EXPECT_TRUE(reads_all(live));
    EXPECT_THAT(health(), testing::HasSubstr("bucket_fails"));
  }
  bucket().set_faults({});
  EXPECT_TRUE(within(300, [&] { return health().empty(); })) << health();
  EXPECT_TRUE(reads_all());
}

TEST_F(TieredTopic, AHangingBucketHoldsUpNoLivePartitionOfTheSameFetch) {
  create();
  world.create_topic("live", 1, 3);
  produce(100);
  ASSERT_TRUE(becomes_remote());
  ASSERT_EQ(world.leader("live", 0), leader());
  bucket().set_faults({.hanging = 100});
  kafka::FetchRequest both = fetch_of("t", 0, 0, 30'000);
  both.topics.push_back(fetch_of("live", 0, 0).topics.at(0));
  TestClient consumer = world.client(leader());
  const std::int32_t id = consumer.send(both, kFetchVersion);
  run(2);
  world.client(leader()).call(produce_of("live", 0, batch_of({"now"})), kProduceVersion);
  const auto answer = consumer.try_receive<kafka::FetchRequest>(id, kFetchVersion, kSecond / 20);
  EXPECT_THAT(values_of(answer.value().responses.at(1).partitions.at(0)), testing::ElementsAre("now"));
  EXPECT_EQ(answer->responses.at(0).partitions.at(0).error_code, ErrorCode::kNone);
}

TEST_F(TieredTopic, AMissingOrDamagedObjectStopsItsReadersUntilATrimPassesIt) {
  create();
  produce(200);
  ASSERT_TRUE(becomes_remote());
  const std::vector<ObjectPath> all = objects();
  bucket().objects().erase(all.at(1).text());
  bucket().objects().at(all.at(3).text())[100] ^= 1;
  for (const ObjectName& bad : {all[1].name, all[3].name}) {
    const Values values = read(host().log_start().value);
    EXPECT_EQ(values.rbegin()->first, bad.first.value - 1);
    EXPECT_EQ(fetch(bad.first.value).error_code, ErrorCode::kKafkaStorageError);
    run(1);
    EXPECT_THAT(health(), testing::HasSubstr("trim t -p 0 --before-offset " + std::to_string(bad.end.value)));
    trim(bad.end.value);
    run(2);
    EXPECT_EQ(health(), "");
  }
  EXPECT_TRUE(reads_all(all[3].name.end.value));
}

TEST_F(TieredTopic, AShareGroupGetsTheRecordsFromTheBucket) {
  create();
  produce(200);
  ASSERT_TRUE(becomes_remote());
  ASSERT_TRUE(world.submit(0, metadata::SetGroupConfigs{"g", {{"share.auto.offset.reset", "earliest"}}, {}}));
  run(1);
  ShareClient member(world, leader(), "m");
  std::vector<std::pair<std::int64_t, int>> got;
  while (got.size() < 200) {
    const auto more = member.get(member.fetch(500, 5000));
    ASSERT_FALSE(more.empty()) << got.size();
    got.insert(got.end(), more.begin(), more.end());
    ASSERT_EQ(member.acknowledge(1, more.front().first, more.back().first), ErrorCode::kNone);
  }
  EXPECT_EQ(got, delivered(0, 199));
}

class TieredTransactions : public TransactionsTest {
 protected:
  TieredTransactions() : TransactionsTest(tiered_world()) {
    const metadata::Configs tiered{{"remote.storage.enable", "true"}, {"local.retention.ms", "1000"}};
    world.sim().run_for(310 * kSecond);
    EXPECT_TRUE(
        world.submit(0, metadata::SetTopicConfigs{world.cluster().metadata()->topic("t")->id, tiered, {}}));
  }
  void send(Producer& producer, const std::string& value) {
    ASSERT_EQ(add(producer, 0), ErrorCode::kNone);
    ASSERT_EQ(write(producer, 0, value), ErrorCode::kNone);
  }
  PartitionHost& leader() { return *world.host(world.leader("t", 0).value(), "t", 0); }
};

TEST_F(TieredTransactions, ObjectsHaveOnlyCommittedRecords) {
  Producer first = begin("a");
  Producer open = begin("b", 900'000);
  for (const auto& [value, commits] : {std::pair{"aborted", false}, {"one", true}, {"aborted", false}}) {
    send(first, value);
    ASSERT_EQ(end(first, commits), ErrorCode::kNone);
  }
  world.sim().run_for(kSecond);
  send(open, "undecided");
  send(first, "two");
  ASSERT_EQ(end(first, true), ErrorCode::kNone);
  world.sim().run_for(300 * kSecond);
  EXPECT_EQ(leader().partition().tier().end(), Offset(6));
  EXPECT_EQ(read(0), Strings{"one"});
  ASSERT_EQ(end(open, false), ErrorCode::kNone);
  world.sim().run_for(300 * kSecond);
  EXPECT_EQ(leader().replica()->first_offset(), Offset(10));
  EXPECT_EQ(read(0), (Strings{"one", "two"}));
  EXPECT_EQ(read(0, false), (Strings{"one", "two"}));
}

}  // namespace
}  // namespace kontiki::broker
