// Many consumers wait for one partition, and the connections of some are on another shard.
#include "world.h"

#include <algorithm>
#include <memory>
#include <vector>

namespace kontiki::broker {
namespace {

// The time from the first consumer's answer to the last one's.
std::int64_t spread_us(std::size_t consumers, std::int32_t partition_max_bytes) {
  World world({.shards = 2});
  world.create_topic("t", 1, 1);
  auto fetch = fetch_of("t", 0, 0, 10'000, 1);
  fetch.max_bytes = 50 << 20;
  fetch.topics[0].partitions[0].partition_max_bytes = partition_max_bytes;
  std::vector<std::unique_ptr<TestClient>> clients;
  for (std::size_t i = 0; i < consumers; ++i) {
    clients.push_back(std::make_unique<TestClient>(world.sim(), World::name(0), 9092));
    clients.back()->send(fetch, kFetchVersion);
  }
  world.sim().run_for(kSecond);
  TestClient producer = world.client(0);
  producer.send(produce_of("t", 0, batch_of({"news"})), kProduceVersion);
  const auto is_answered = [](const auto& client) { return client->answers() == 1; };
  EXPECT_TRUE(world.wait([&] { return std::ranges::any_of(clients, is_answered); }));
  const std::int64_t first_us = world.sim().now_us();
  EXPECT_TRUE(world.wait([&] { return std::ranges::all_of(clients, is_answered); }));
  const std::int64_t last_us = world.sim().now_us();
  for (const auto& client : clients)
    EXPECT_EQ(records_of(only(client->receive<kafka::FetchRequest>(1, kFetchVersion))).size(), 1U);
  return last_us - first_us;
}

TEST(FanOut, ConsumersWithTheUsualLimitsGetAMessageTogether) {
  EXPECT_LT(spread_us(200, 1 << 20), 3000);
}

TEST(FanOut, ConsumersThatAskForMoreThanTheBudgetWaitForNoTimer) {
  EXPECT_LT(spread_us(100, 50 << 20), 9000);
}

}  // namespace
}  // namespace kontiki::broker
