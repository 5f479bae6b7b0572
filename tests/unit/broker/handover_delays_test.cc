// A leader that hands over refuses proposals. Work that needs one waits, and lets time go on.

#include "queue_fixture.h"

namespace kontiki::broker {
namespace {

using HandoverDelays = QueuesTest;

TEST_F(HandoverDelays, ARecordWithAFarDelayIsScheduledByTheNextLeader) {
  set_topic("delivery.topic", kOut);
  const std::size_t old = leader();
  PartitionHost& led = host();
  const Offset end = led.partition().high_watermark();
  led.produce(batch_from(std::vector{record("later", kDelay, "3600000")}),
              std::numeric_limits<std::int64_t>::max(), [](const ProduceResult&) {});
  ASSERT_TRUE(led.replica()->transfer_leader(World::node_id(other_than(old))));
  run(5);
  EXPECT_NE(leader(), old);
  EXPECT_EQ(host().partition().high_watermark(), end + 1);
  EXPECT_EQ(host().partition().moves().waiting().size(), 1U);
}

}  // namespace
}  // namespace kontiki::broker
