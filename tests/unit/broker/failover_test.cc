// A client that asks the others right after its broker has died is told where to go on, at the first try.

#include "broker/connections/connections.h"
#include "kafka/messages/find_coordinator.h"
#include "kafka/messages/metadata.h"
#include "world.h"

#include <gtest/gtest.h>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;

kafka::MetadataRequest ask_for(const std::string& topic) {
  kafka::MetadataRequest request;
  request.topics->emplace_back().name = topic;
  return request;
}

kafka::FindCoordinatorRequest ask_for_coordinators(const std::vector<std::string>& groups) {
  kafka::FindCoordinatorRequest request;
  request.coordinator_keys = groups;
  return request;
}

// Three brokers, of which `dead` is killed once `living` has a client that is connected.
struct Failover : testing::TestWithParam<std::uint64_t> {
  World world{{.nodes = 3, .shards = 2, .seed = GetParam()}};
  std::size_t dead = GetParam() % 3;
  std::size_t living = (dead + 1) % 3;
  TestClient client = world.client(living);

  void kill() {
    ASSERT_TRUE(client.wait([&] { return client.connected(); }));
    world.sim().run_for(kSecond);
    world.crash(dead);
  }
};
INSTANTIATE_TEST_SUITE_P(Seeds, Failover, testing::Range<std::uint64_t>(1, 7));

TEST_P(Failover, MetadataNamesTheNewLeaders) {
  world.create_topic("t", 30, 3);
  kill();
  const auto answer = client.call(ask_for("t"), 12);
  for (const auto& partition : answer.topics.at(0).partitions) {
    EXPECT_EQ(partition.error_code, ErrorCode::kNone);
    EXPECT_NE(partition.leader_id, World::node_id(dead).value);
  }
}

TEST_P(Failover, PartitionsWhoseLeaderDiedWithTheMajorityCountAsOffline) {
  world.create_topic("t", 30, 3);
  const auto offline = [&] {
    std::uint64_t count = 0;
    for (std::size_t i = 0; i < 2; ++i) count += world.broker(living).shard(i).collect().partitions_offline;
    return count;
  };
  EXPECT_EQ(offline(), 0u);
  world.crash(dead);
  world.crash(3 - dead - living);
  world.sim().run_for(5 * kSecond);
  EXPECT_EQ(offline(), 30u);
}

TEST_P(Failover, ACoordinatorIsOneThatLives) {
  const auto request = ask_for_coordinators({"a", "b", "c", "d", "e", "f", "g", "h"});
  client.call(request, 4);  // makes the coordinators
  kill();
  for (const auto& found : client.call(request, 4).coordinators) {
    EXPECT_EQ(found.error_code, ErrorCode::kNone);
    EXPECT_NE(found.node_id, World::node_id(dead).value);
  }
}

// Nobody can be elected: the client is told so at once, and other answers on its connection do not wait.
TEST_P(Failover, NobodyWaitsForAPartitionThatHasNoMajority) {
  world.create_topic("t", 3, 1);
  kill();
  const std::int64_t asked_us = world.sim().now_us();
  const auto answer = client.call(ask_for("t"), 12);
  std::size_t without_leader = 0;
  for (const auto& partition : answer.topics.at(0).partitions)
    without_leader += partition.error_code == ErrorCode::kLeaderNotAvailable ? 1 : 0;
  EXPECT_EQ(without_leader, 1u);
  EXPECT_LT(world.sim().now_us() - asked_us, 50'000);
}

// How long one broker takes to answer Metadata.
std::int64_t answer_us(World& world, TestClient& client) {
  const std::int64_t asked_us = world.sim().now_us();
  client.call(ask_for("t"), 12);
  return world.sim().now_us() - asked_us;
}

TEST(RollCall, ABrokerThatIsFarAwayIsWaitedForOnce) {
  World world({.nodes = 3, .shards = 2, .seed = 1});
  world.create_topic("t", 1, 3);
  TestClient client = world.client(0);
  answer_us(world, client);
  EXPECT_LT(answer_us(world, client), 10'000);
  for (const bool is_far : {true, false}) {
    const std::int64_t latency_us = is_far ? 40'000 : 100;
    for (const auto& [from, to] : {std::pair(0, 2), std::pair(2, 0)})
      world.sim().network().set_link(World::name(from), World::name(to),
                                     {.latency_min_us = latency_us, .latency_max_us = latency_us});
    answer_us(world, client);
    world.sim().run_for(kSecond);
    for (int i = 0; i < 5; ++i) EXPECT_LT(answer_us(world, client), 10'000);
  }
  // It is near again, so its death does not go unnoticed either.
  world.crash(2);
  EXPECT_EQ(client.call(ask_for("t"), 12).brokers.size(), 2u);
}

// Many ask at once when a broker has died, and others have to produce and fetch meanwhile.
TEST(RollCall, WhoWasHeldIsAnsweredInTheLane) {
  World world({.nodes = 3, .shards = 1, .seed = 1});
  world.create_topic("t", 1, 3);
  TestClient client = world.client(0);
  answer_us(world, client);
  world.sim().network().isolate(World::name(2));
  const std::int64_t asked_us = world.sim().now_us();
  const auto id = client.send(ask_for("t"), 12);
  world.sim().run_for(10'000);
  world.broker(0).shard(0).connections().request_queue().worked(
      100'000);  // so others have three times as long
  client.receive<kafka::MetadataRequest>(id, 12);
  EXPECT_GT(world.sim().now_us() - asked_us, 300'000);
}

TEST(LostName, HoldsUpNoOtherBroker) {
  World world({.nodes = 3});
  ASSERT_TRUE(world.wait_ready());
  for (std::size_t i = 0; i < 3; ++i) world.crash(i);
  world.sim().network().lose_name(World::name(2));
  for (const std::size_t i : {0u, 1u}) world.start(i);
  EXPECT_TRUE(world.wait([&] { return world.broker(0).ready() && world.broker(1).ready(); }, 3 * kSecond));
}

}  // namespace
}  // namespace kontiki::broker
