// A broker with little memory refuses large requests, and serves large stored records one at a time.

#include "broker/shard_broker.h"
#include "kafka/messages/metadata.h"
#include "world.h"

#include <gmock/gmock.h>

namespace kontiki::broker {
namespace {

TEST(SmallMemory, ALargeProduceIsRefusedAndTheConnectionGoesOn) {
  World world({.limits = {.request_memory_max = 400'000}});
  world.create_topic("t", 1, 1);
  TestClient client = world.client(0);
  const Slice large = batch_of({std::string(300'000, 'x')});
  std::int64_t next = 0;
  for (const std::int16_t version : {3, 11}) {
    const auto refused = client.send(produce_of("t", 0, large), version);
    const auto taken = client.send(produce_of("t", 0, batch_of({std::string(190'000, 'y')})), version);
    EXPECT_EQ(only(client.receive<kafka::ProduceRequest>(refused, version)).error_code,
              kafka::ErrorCode::kMessageTooLarge);
    EXPECT_EQ(only(client.receive<kafka::ProduceRequest>(taken, version)).base_offset, next++);
  }
  EXPECT_THAT(only(client.call(produce_of("t", 0, large), 9)).error_message.value_or(""),
              testing::HasSubstr("allows 200000"));
  client.send(produce_of("t", 0, large, 0), 9);
  EXPECT_TRUE(client.wait_closed()) << "acks=0 has no other sign";
  EXPECT_EQ(world.broker(0).shard(0).collect().request_bytes_in_service, 0u);
}

TEST(SmallMemory, ARequestThatDecodesToTooMuchEndsItsConnection) {
  World world({.limits = {.request_memory_max = 400'000}});
  TestClient client = world.client(0);
  kafka::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  request.topics->resize(500, {{}, std::string(200, 't')});
  client.send(request, 9);
  EXPECT_TRUE(client.wait_closed());
  EXPECT_EQ(client.answers(), 0u);
}

TEST(SmallMemory, RecordsLargerThanTheBudgetAreServedOneAtATime) {
  constexpr std::size_t kRecordBytes = 900'000;
  // Fetches of the other shard have their grants before the first of them reads.
  World world({.shards = 2, .limits = {.answer_bytes_max = 256u << 10}});
  world.create_topic("t", 1, 1);
  kafka::FetchRequest fetch = fetch_of("t", 0, 0, 20'000);
  fetch.max_bytes = 1000;  // so all fetches get their grants at once
  std::deque<TestClient> consumers;
  for (int i = 0; i < 24; ++i)
    consumers.emplace_back(world.sim(), World::name(0), 9092).send(fetch, kFetchVersion);
  world.sim().run_for(kSecond);
  TestClient producer = world.client(0);
  producer.send(produce_of("t", 0, batch_of({std::string(kRecordBytes, 'x')})), kProduceVersion);
  std::uint64_t unsent_most = 0;
  ASSERT_TRUE(world.wait([&] {
    const Metrics first = world.broker(0).shard(0).collect();
    const Metrics second = world.broker(0).shard(1).collect();
    unsent_most = std::max(unsent_most, first.answer_bytes_unsent + second.answer_bytes_unsent);
    return first.fetch_bytes + second.fetch_bytes >= consumers.size() * kRecordBytes;
  }));
  EXPECT_GE(unsent_most, kRecordBytes / 2);
  EXPECT_LT(unsent_most, 3 * kRecordBytes) << "one for each shard";
  for (TestClient& consumer : consumers)
    EXPECT_EQ(values_of(only(consumer.receive<kafka::FetchRequest>(1, kFetchVersion))).size(), 1u);
}

}  // namespace
}  // namespace kontiki::broker
