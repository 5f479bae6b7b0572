// Many producers with small requests: they share deadlines, and move to the shards of their partitions.
#include "broker/api/records/produce_runs.h"
#include "world.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <memory>
#include <vector>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;

std::vector<std::unique_ptr<TestClient>> clients_of(World& world, std::size_t broker, std::size_t count) {
  std::vector<std::unique_ptr<TestClient>> clients;
  while (clients.size() < count) clients.emplace_back(new TestClient(world.client(broker)));
  return clients;
}

TEST(SmallRequests, EachRequestTimesOutAfterItsOwnTimeout) {
  constexpr std::int64_t kStepUs = 500;
  const std::vector<std::int32_t> timeouts_ms = {200, 200, 200, 50, 200, 200, 199, 300, 200, 200, 200, 200};
  World world({.nodes = 3});
  world.create_topic("t", 1, 3);
  const std::size_t leader = world.leader("t", 0).value_or(0);
  const auto clients = clients_of(world, leader, timeouts_ms.size());
  for (const auto& client : clients) client->call(produce_of("t", 0, batch_of({"x"})), 9);
  for (std::size_t i = 0; i < 3; ++i)
    if (i != leader) world.node(i).pause();

  std::vector<std::int32_t> ids;
  std::vector<std::int64_t> waited_us(clients.size());
  for (int step = 0; step < 700; ++step) {
    if (ids.size() < clients.size()) {
      kafka::ProduceRequest request = produce_of("t", 0, batch_of({"x"}));
      request.timeout_ms = timeouts_ms[ids.size()];
      ids.push_back(clients[ids.size()]->send(request, 9));
    }
    world.sim().run_for(kStepUs);
    for (std::size_t i = 0; i < ids.size(); ++i) waited_us[i] += clients[i]->answers() == 0 ? kStepUs : 0;
  }
  for (std::size_t i = 0; i < clients.size(); ++i) {
    SCOPED_TRACE(i);
    const std::int64_t timeout_us = std::int64_t{timeouts_ms[i]} * 1000;
    EXPECT_GE(waited_us[i], timeout_us - kStepUs);
    ASSERT_LE(waited_us[i], timeout_us + ProduceRuns::kLateUsMax);
    EXPECT_EQ(only(clients[i]->receive<kafka::ProduceRequest>(ids[i], 9)).error_code,
              ErrorCode::kRequestTimedOut);
  }
}

TEST(SmallRequests, AnsweredRequestsLeaveNoDeadline) {
  World world({.shards = 1});
  world.create_topic("t", 1, 1);
  TestClient client = world.client(0);
  client.call(produce_of("t", 0, batch_of({"x"})), 9);
  const std::size_t before = world.broker(0).shard(0).deadlines().size();
  for (int i = 0; i < 50; ++i) {
    client.call(produce_of("t", 0, batch_of({"x"})), 9);
    world.sim().run_for(2 * ProduceRuns::kLateUsMax);
  }
  EXPECT_LT(world.broker(0).shard(0).deadlines().size(), before + 10);
}

// The clients of one shard begin first, so the other shard has no room for some of them.
TEST(SmallRequests, AConnectionThatWasSentBackMovesOnceThereIsRoom) {
  World world({.shards = 2});
  world.create_topic("t", 2, 1);
  const auto connections = [&](std::size_t shard) {
    return world.broker(0).shard(shard).collect().connections;
  };
  const auto partition_on = [&](std::size_t shard) {
    return world.broker(0).shard(0).shard_of(world.group("t", 0)) == shard ? 0 : 1;
  };
  const auto clients = clients_of(world, 0, 80);
  const auto produce_elsewhere = [&](std::size_t home, int rounds) {
    for (int round = 0; round < rounds; ++round)
      for (std::size_t i = home; i < clients.size(); i += 2)
        ASSERT_EQ(
            only(clients[i]->call(produce_of("t", partition_on(1 - home), batch_of({"x"})), 9)).error_code,
            ErrorCode::kNone);
  };
  produce_elsewhere(0, 12);
  EXPECT_EQ(connections(1), 40U + 16U);
  produce_elsewhere(1, 12);
  const std::uint64_t before = connections(1);
  produce_elsewhere(0, 24);
  EXPECT_GT(connections(1), before);
}

}  // namespace
}  // namespace kontiki::broker
