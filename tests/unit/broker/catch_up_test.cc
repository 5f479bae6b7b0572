// When another broker may be stopped after this one was: once its replicas have caught up.
#include "broker/replicas/partition_host.h"
#include "world.h"

#include <gtest/gtest.h>

namespace kontiki::broker {
namespace {

class CatchingUp : public testing::Test {
 protected:
  // Broker 2 was away while all of this was written.
  void restart_behind() {
    ASSERT_TRUE(world_.wait_ready());
    world_.create_topic("t", 1, 3);
    ASSERT_TRUE(world_.wait_leader("t", 0));
    world_.crash(2);
    ASSERT_TRUE(
        world_.wait([&] { return world_.leader("t", 0).has_value() && *world_.leader("t", 0) != 2; }));
    TestClient client = world_.client(*world_.leader("t", 0));
    for (int i = 0; i < 50; ++i)
      ASSERT_EQ(only(client.call(produce_of("t", 0, batch_of({std::string(100'000, 'x')})), 9)).error_code,
                kafka::ErrorCode::kNone);
    written_ = last_of(*world_.leader("t", 0));
    world_.start(2);
  }
  Index last_of(std::size_t i) { return world_.host(i, "t", 0)->replica()->core().last_index(); }

  World world_{{.nodes = 3}};
  Index written_;
};

TEST_F(CatchingUp, ABrokerThatLacksWhatOthersHaveIsBehind) {
  restart_behind();
  ASSERT_TRUE(world_.wait([&] { return world_.broker(2).ready(); }));
  EXPECT_FALSE(world_.broker(2).has_caught_up());
  ASSERT_TRUE(world_.wait([&] { return world_.broker(2).has_caught_up(); }));
  EXPECT_GE(last_of(2), written_);
  world_.cut_off(2);
  world_.sim().run_for(30 * kSecond);
  EXPECT_TRUE(world_.broker(2).has_caught_up()) << "what comes later does not count";
}

TEST_F(CatchingUp, APartitionThatNobodyLeadsIsNotWaitedFor) {
  ASSERT_TRUE(world_.wait_ready());
  world_.create_topic("two", 1, 2);
  ASSERT_TRUE(world_.wait_leader("two", 0));
  for (const std::size_t i : {0u, 1u}) world_.crash(i);
  world_.start(0);
  ASSERT_TRUE(world_.wait([&] { return world_.broker(0).ready(); }));
  world_.sim().run_for(2 * kSecond);
  EXPECT_FALSE(world_.broker(0).has_caught_up()) << "the other one may come back yet";
  EXPECT_TRUE(world_.wait([&] { return world_.broker(0).has_caught_up(); }));
}

}  // namespace
}  // namespace kontiki::broker
