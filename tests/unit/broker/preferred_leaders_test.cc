// A broker that was gone leads its partitions again after a while, without anybody asking for it.

#include "broker/cluster/placement/preferred_leaders.h"

#include "kafka/messages/find_coordinator.h"
#include "metadata/names.h"
#include "world.h"

#include <gtest/gtest.h>

namespace kontiki::broker {
namespace {

constexpr std::int32_t kLedPartitions = 12;
constexpr std::int64_t kTryUs = 20'000;

struct PreferredLeadersTest : testing::Test {
  World world{{.nodes = 3, .shards = 2, .seed = 1}};

  std::size_t led_by(std::size_t broker) {
    std::size_t led = 0;
    for (std::int32_t p = 0; p < kLedPartitions; ++p) led += world.leader("t", p) == broker ? 1 : 0;
    return led;
  }
  void come_back(std::size_t broker) {
    world.crash(broker);
    world.sim().run_for(kSecond);
    EXPECT_EQ(led_by((broker + 1) % 3) + led_by((broker + 2) % 3), std::size_t{kLedPartitions});
    world.start(broker);
    ASSERT_TRUE(world.wait_ready());
  }
};

TEST_F(PreferredLeadersTest, WhoComesBackLeadsAgain) {
  world.create_topic("t", kLedPartitions, 3);
  ASSERT_EQ(led_by(0), 4u);
  come_back(0);
  world.sim().run_for(PreferredLeaders::kQuietUs / 2);
  EXPECT_EQ(led_by(0), 0u) << "it may go again";
  world.sim().run_for(PreferredLeaders::kQuietUs);
  for (const std::size_t broker : {0, 1, 2}) EXPECT_EQ(led_by(broker), 4u);
}

TEST_F(PreferredLeadersTest, NothingMovesToABrokerThatComesAndGoes) {
  world.create_topic("t", kLedPartitions, 3);
  come_back(0);
  for (int i = 0; i < 3; ++i) {
    world.sim().run_for(PreferredLeaders::kQuietUs * 2 / 3);
    come_back(1);
  }
  EXPECT_EQ(led_by(1), 0u);
  for (std::int32_t p = 0; p < kLedPartitions; ++p) {
    if (p % 3 == 1) continue;
    EXPECT_EQ(world.leader("t", p), std::size_t(p % 3)) << "others get theirs all the same";
  }
}

TEST_F(PreferredLeadersTest, CoordinatorsOfGroupsComeBackAsWell) {
  const auto led_by_first = [&] {
    std::size_t led = 0;
    const ShardBroker& shard = world.broker(1).shard(0);
    for (const auto& info : shard.cluster().topic(metadata::kGroupsTopic)->partitions)
      led += shard.leader_of(info.log_id).node == World::node_id(0) ? 1 : 0;
    return led;
  };
  kafka::FindCoordinatorRequest request;
  request.coordinator_keys = {"a"};
  world.client(1).call(request, 4);  // makes the coordinators
  ASSERT_TRUE(world.wait([&] { return led_by_first() > 0; }));
  const std::size_t before = led_by_first();
  world.create_topic("t", kLedPartitions, 3);
  come_back(0);
  EXPECT_EQ(led_by_first(), 0u);
  world.sim().run_for(PreferredLeaders::kQuietUs * 2);
  EXPECT_EQ(led_by_first(), before);
}

// While a lead is handed over nothing can be written, so who does not take it is left alone.
TEST_F(PreferredLeadersTest, WhoCannotTakeALeadIsAskedOnce) {
  world.create_topic("t", kLedPartitions, 3);
  come_back(0);
  world.node(0).disk().set_sync_delay_us(300'000, 300'000);  // it follows, but leads too late
  TestClient client = world.client(*world.leader("t", 0));
  int refused = 0;
  const std::int64_t end_us = world.sim().now_us() + PreferredLeaders::kQuietUs + 10 * kSecond;
  while (world.sim().now_us() < end_us) {
    const auto answer = client.call(produce_of("t", 0, batch_of({"v"})), 9);
    refused += only(answer).error_code == kafka::ErrorCode::kNone ? 0 : 1;
    world.sim().run_for(kTryUs);
  }
  EXPECT_GT(refused, 0);
  EXPECT_LT(refused * kTryUs, kSecond / 2);
}

}  // namespace
}  // namespace kontiki::broker
