// Three brokers: nobody says where a log or an epoch ends who is not sure. A consumer that was told wrongly
// would begin somewhere else, and skip or read again.

#include "broker/replicas/partition_host.h"
#include "kafka/messages/list_offsets.h"
#include "kafka/messages/offset_for_leader_epoch.h"
#include "world.h"

#include <gmock/gmock.h>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;

// A consumer that is further than a leader which was replaced without knowing it must not be told so: it
// would begin anew somewhere else.
TEST(Cluster, OnlyALeaderThatIsSureSaysThatAnOffsetIsBeyondTheEnd) {
  World world(kThree);
  world.create_topic("t", 1, 3);
  const std::size_t old = *world.leader("t", 0);
  TestClient client = world.client(old);
  EXPECT_EQ(only(client.call(fetch_of("t", 0, 7, 5000), 12)).error_code, ErrorCode::kOffsetOutOfRange);
  world.cut_off(old);
  EXPECT_EQ(only(client.call(fetch_of("t", 0, 7), 12)).error_code, ErrorCode::kNotLeaderOrFollower);
  EXPECT_EQ(only(client.call(fetch_of("t", 0, 7, 5000), 12)).error_code, ErrorCode::kNotLeaderOrFollower);
}

// 1. the leader commits a record and dies; the followers have it, but not heard of its commit
// 2. one of them is elected and says so
// 3. a consumer that has read the record asks where the old epoch ended
// Told that it ended before the record, or that nothing is known of it, it would begin somewhere else.
TEST(Cluster, ANewLeaderSaysWhereAnEpochEndsOnceItHasAppliedItsLog) {
  World world(kThree);
  world.create_topic("t", 1, 3);
  const std::size_t old = *world.leader("t", 0);
  const std::int32_t epoch = leader_epoch_of(world.host(old, "t", 0)->replica()->term());
  TestClient client = world.client(old);
  ASSERT_EQ(only(client.call(produce_of("t", 0, batch_of({"x"})), 9)).error_code, ErrorCode::kNone);
  std::map<PartitionHost*, std::unique_ptr<TestClient>> others;
  for (std::size_t i = 0; i < 3; ++i)
    if (i != old)
      others[world.host(i, "t", 0)] = std::make_unique<TestClient>(world.sim(), World::name(i), 9092);
  world.crash(old);

  PartitionHost* next = nullptr;
  ASSERT_TRUE(world.wait([&] {
    for (const auto& [host, other] : others)
      if (host->leads()) next = host;
    return next != nullptr;
  }));
  ASSERT_FALSE(next->serves());
  ErrorCode told = ErrorCode::kNone;
  next->reader().end_of_epoch({.partition = 0, .leader_epoch = epoch},
                              [&](const auto& answer) { told = answer.error_code; });
  EXPECT_EQ(told, ErrorCode::kOffsetNotAvailable);
  const kafka::FetchRequest::Partition further{
      .partition = 0, .fetch_offset = 1, .last_fetched_epoch = epoch + 1};
  EXPECT_EQ(next->reader().fetch(further, 0, {}).data.error_code, ErrorCode::kNone);

  // Clients are not told to ask again: the answer waits.
  TestClient& consumer = *others.at(next);
  kafka::OffsetForLeaderEpochRequest question;
  question.topics = {{.topic = "t", .partitions = {{.partition = 0, .leader_epoch = epoch}}}};
  const std::int32_t asked = consumer.send(question, 4);
  ASSERT_FALSE(next->serves());
  const auto end =
      consumer.receive<kafka::OffsetForLeaderEpochRequest>(asked, 4).topics.at(0).partitions.at(0);
  EXPECT_EQ(end.error_code, ErrorCode::kNone);
  EXPECT_EQ(end.leader_epoch, epoch);
  EXPECT_EQ(end.end_offset, 1);
}

// 1. a leader is cut off and stands still; another is elected and commits a record
// 2. a consumer that has read the record comes to the old one, which goes on and believes that it leads
// Told that there is no such epoch, it would begin somewhere else.
TEST(Cluster, ALeaderThatWasReplacedWithoutKnowingItSaysNothingOfEpochs) {
  World world({.nodes = 3});
  world.create_topic("t", 1, 3);
  const std::size_t old = *world.leader("t", 0);
  TestClient clients[] = {world.client(old), world.client(old)};
  world.sim().network().isolate(World::name(old));
  world.sim().network().heal(World::name(old), "client");
  world.node(old).pause();
  std::size_t next = old;
  ASSERT_TRUE(world.wait([&] {
    for (std::size_t i = 0; i < 3; ++i)
      if (i != old && world.host(i, "t", 0)->serves()) next = i;
    return next != old;
  }));
  ASSERT_EQ(only(world.client(next).call(produce_of("t", 0, batch_of({"x"})), 9)).error_code,
            ErrorCode::kNone);
  const std::int32_t epoch = leader_epoch_of(world.host(next, "t", 0)->replica()->term());

  kafka::OffsetForLeaderEpochRequest question;
  question.topics = {{.topic = "t", .partitions = {{.partition = 0, .leader_epoch = epoch}}}};
  const std::int32_t asked = clients[0].send(question, 4);
  kafka::FetchRequest fetch = fetch_of("t", 0, 1, 5000);
  fetch.topics[0].partitions[0].last_fetched_epoch = epoch;
  const std::int32_t fetched = clients[1].send(fetch, 12);
  world.node(old).resume();
  ASSERT_TRUE(world.host(old, "t", 0)->serves());
  const auto end =
      clients[0].receive<kafka::OffsetForLeaderEpochRequest>(asked, 4).topics.at(0).partitions.at(0);
  EXPECT_EQ(end.error_code, ErrorCode::kNotLeaderOrFollower);
  const auto read = clients[1].receive<kafka::FetchRequest>(fetched, 12);
  EXPECT_EQ(only(read).error_code, ErrorCode::kNotLeaderOrFollower);
  EXPECT_EQ(only(read).diverging_epoch.epoch, -1);
}

// Nothing can be confirmed then, and to ask again and again would keep the shard busy.
TEST(Cluster, WhoAsksBeyondTheEndWaitsForTheLeadersTermToOpen) {
  World world({.nodes = 3});
  world.create_topic("t", 1, 3);
  world.crash(*world.leader("t", 0));
  std::size_t next = 0;
  ASSERT_TRUE(world.wait([&] {
    for (next = 0; next < 3; ++next)
      if (PartitionHost* host = world.host(next, "t", 0); host != nullptr && host->leads()) return true;
    return false;
  }));
  std::size_t other = 0;
  while (other == next || !world.runs(other)) ++other;
  world.node(other).pause();
  TestClient clients[] = {world.client(next), world.client(next)};
  for (TestClient& client : clients) client.send(fetch_of("t", 0, 7, 5000), 12);
  int turns = 0;
  ASSERT_FALSE(world.wait([&] { return ++turns > 5000; }, 50'000));
  EXPECT_EQ(clients[0].answers() + clients[1].answers(), 0u);
  world.node(other).resume();
  ASSERT_TRUE(world.wait([&] { return clients[0].answers() + clients[1].answers() == 2; }, kSecond));
  for (TestClient& client : clients)
    EXPECT_EQ(only(client.receive<kafka::FetchRequest>(1, 12)).error_code, ErrorCode::kOffsetOutOfRange);
}

}  // namespace
}  // namespace kontiki::broker
