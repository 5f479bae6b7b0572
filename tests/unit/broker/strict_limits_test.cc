// Rates in a cluster: the times of keys are in the snapshot, and a new leader adds no burst.

#include "queue_fixture.h"

#include <gmock/gmock.h>

namespace kontiki::broker {
namespace {

using StrictLimitsTest = QueuesTest;

TEST_F(StrictLimitsTest, ALowerRateGivesNoBurstUnderANewLeader) {
  set_topic("queue.enable", "true");
  set_topic("queue.key.rate", "100/d");
  send(std::vector(200, record("v")));
  ShareClient a = member("a");
  EXPECT_EQ(a.get(a.fetch()).size(), 10u);
  const partition::Partition& state = host().partition();
  partition::Partition restored;
  ASSERT_TRUE(restored.restore(state.snapshot().bytes()));
  EXPECT_FALSE(restored.spent_keys().is_empty());
  EXPECT_TRUE(restored.same_state(state));
  set_topic("queue.key.rate", "1000/20d");
  world.crash(leader());
  ShareClient b = member("b");
  EXPECT_LE(b.get(b.fetch(500, 2'000)).size(), 1u);
}

}  // namespace
}  // namespace kontiki::broker
