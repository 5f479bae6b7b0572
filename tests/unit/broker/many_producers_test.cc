// The connections of many producers move to the shards of their partitions.
#include "broker/shard_broker.h"
#include "world.h"

#include <memory>
#include <vector>

namespace kontiki::broker {
namespace {

TEST(ManyProducers, AllMoveWhileTheShardsKeepAboutAsManyConnections) {
  constexpr std::int32_t kPartitions = 12;
  constexpr std::size_t kForEachShard = 100;
  World world({.shards = 2});
  world.create_topic("t", kPartitions, 1);
  std::vector<std::int32_t> partition_of_shard(2);
  for (std::int32_t i = 0; i < kPartitions; ++i)
    partition_of_shard[world.broker(0).shard(0).shard_of(world.group("t", i))] = i;
  ASSERT_NE(partition_of_shard[0], partition_of_shard[1]);
  std::vector<std::unique_ptr<TestClient>> clients;
  for (std::size_t i = 0; i < 2 * kForEachShard; ++i)
    clients.push_back(std::make_unique<TestClient>(world.sim(), World::name(0), 9092));
  // Connections come to the shards in turn, so half of each shard's connections have their work on the other one.
  const auto work_of = [](std::size_t client) { return client / 2 % 2; };
  const auto produce = [&](std::size_t client) {
    const auto request = produce_of("t", partition_of_shard[work_of(client)], batch_of({"x"}));
    ASSERT_EQ(only(clients[client]->call(request, kProduceVersion)).error_code, kafka::ErrorCode::kNone);
  };
  for (int round = 0; round < 40; ++round)
    for (std::size_t i = 0; i < clients.size(); ++i) produce(i);

  for (std::size_t i = 0; i < clients.size(); ++i)
    if (work_of(i) == 0) clients[i]->close();
  world.sim().run_for(kSecond);
  EXPECT_EQ(world.broker(0).shard(0).collect().connections, 0U);
  EXPECT_EQ(world.broker(0).shard(1).collect().connections, kForEachShard);
}

}  // namespace
}  // namespace kontiki::broker
