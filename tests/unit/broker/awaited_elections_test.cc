// An answer that waits for elections leaves as soon as they are over, on whichever shards they took place.
#include "kafka/messages/metadata.h"
#include "world.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace kontiki::broker {
namespace {

TEST(AwaitedElections, MetadataFollowsTheLastElectionAtOnce) {
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    World world({.nodes = 3, .shards = seed, .seed = seed});
    world.create_topic("t", 24, 3);
    TestClient client = world.client(0);
    ASSERT_TRUE(client.wait([&] { return client.connected(); }));
    world.sim().run_for(kSecond);
    const ShardContext& shard = world.broker(0).shard(0);
    const auto is_all_led = [&] {
      return std::ranges::all_of(shard.cluster().topic("t")->partitions, [&](const auto& one) {
        return shard.leader_of(one.log_id).node != kNoNode;
      });
    };

    world.crash(1);
    kafka::MetadataRequest request;
    request.topics->emplace_back().name = "t";
    const auto id = client.send(request, 12);
    ASSERT_TRUE(world.wait([&] { return !is_all_led(); }));
    ASSERT_TRUE(world.wait(is_all_led));
    const std::int64_t led_us = world.sim().now_us();
    const auto answer = client.receive<kafka::MetadataRequest>(id, 12);
    EXPECT_LT(world.sim().now_us() - led_us, 10'000) << "seed " << seed;
    for (const auto& partition : answer.topics.at(0).partitions)
      EXPECT_EQ(partition.error_code, kafka::ErrorCode::kNone) << "seed " << seed;
  }
}

}  // namespace
}  // namespace kontiki::broker
