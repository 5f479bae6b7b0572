// A broker that cannot serve lets its clients go, and requests that wait leave room for the others.
#include "unit/gateway/gateway_fixture.h"

#include <memory>
#include <vector>

namespace kontiki::gateway {
namespace {

class CrowdedPortTest : public GatewayTest {};

TEST_F(CrowdedPortTest, IdleTakesLeaveRoomForAddsAndForTakesThatFindAJob) {
  requests_max_ = 8;
  start();
  ask("POST /api/topics", R"({"name":"idle"})");
  ask("POST /queues/idle/w/take");
  ask("POST /consumers/g", R"({"name":"c"})");
  ask("POST /consumers/g/instances/c/assignments", R"({"partitions":[{"topic":"idle","partition":0}]})");
  std::vector<std::unique_ptr<Asked>> takes;
  for (std::size_t i = 0; i < requests_max_; ++i) {
    takes.push_back(begin("POST /queues/idle/w/take?wait=30s"));
    world_.run_for(sim::kSecond / 10);
  }
  EXPECT_FALSE(takes[5]->is_done);
  EXPECT_THAT(finish(*takes[6]), ::testing::HasSubstr("lets no further request wait"));
  EXPECT_THAT(ask("POST /queues/idle/w/next?wait=30s"), ::testing::HasSubstr("lets no further request wait"));
  EXPECT_THAT(ask("GET /topics/t/messages?follow=true"),
              ::testing::HasSubstr("lets no further request wait"));
  EXPECT_THAT(ask("GET /consumers/g/instances/c/records?timeout=20000"),
              ::testing::HasSubstr("lets no further request wait"));
  EXPECT_THAT(ask("POST /queues/idle/wait", R"({"partition":0,"offsets":[0]})"),
              ::testing::HasSubstr("begins no wait"));
  EXPECT_THAT(ask("POST /topics/t", to_all_partitions(1)), ::testing::HasSubstr("200 OK"));
  EXPECT_THAT(ask("POST /queues/t/w/take?wait=30s"), ::testing::HasSubstr("receipt"));
}

TEST_F(CrowdedPortTest, ABrokerWithoutAMajorityClosesTheConnectionAfterItsRefusal) {
  start();
  machine(1).crash();
  machine(2).crash();
  world_.run_for(5 * sim::kSecond);
  version_ = "HTTP/1.1";
  const std::string answer = ask("POST /queues/t/w/take?wait=1s");
  EXPECT_THAT(answer, ::testing::HasSubstr("503"));
  EXPECT_THAT(answer, ::testing::HasSubstr("Connection: close"));
}

}  // namespace
}  // namespace kontiki::gateway
