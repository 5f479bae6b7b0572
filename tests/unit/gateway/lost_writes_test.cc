// The answer to a write gets lost with its leader, and the gateway sends the batch again.
#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"
#include "unit/gateway/gateway_fixture.h"

namespace kontiki::gateway {
namespace {

TEST_F(GatewayTest, ABatchThatOutlivesItsLeaderStandsOnce) {
  start();
  world_.run_for(sim::kSecond);
  const LogId id = brokers_[0]->shard(0).cluster().topic("t")->partitions.at(0).log_id;
  const auto host = [&](int node) { return brokers_[node]->shard(0).host(id); };
  for (const int node : {0, 2})
    if (host(node)->leads()) host(node)->replica()->transfer_leader(NodeId(1));
  world_.run_for(sim::kSecond);
  ASSERT_TRUE(host(1)->leads());

  const auto asked = begin("POST /topics/t", R"({"records":[{"value":"<once>","partition":0}]})");
  const auto has_batch = [&](int node) { return host(node)->replica()->next_offset() > Offset(0); };
  ASSERT_TRUE(world_.run_until([&] { return has_batch(0) || has_batch(2); }, 10 * sim::kSecond));
  ASSERT_EQ(host(1)->partition().high_watermark(), Offset(0));
  machine(1).crash();
  brokers_[1].reset();

  EXPECT_THAT(finish(*asked), ::testing::HasSubstr(R"("offset":0)"));
  EXPECT_EQ(count(ask("GET /topics/t/messages"), "<once>"), 1U);
}

}  // namespace
}  // namespace kontiki::gateway
