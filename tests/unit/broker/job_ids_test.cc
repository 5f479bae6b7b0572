// The index of ids on followers, and across changes of the leader.

#include "broker/queue/job_ids.h"

#include "broker/queue/queues.h"
#include "queue_fixture.h"

namespace kontiki::broker {
namespace {

class JobIdsTest : public QueuesTest {
 protected:
  JobIdsTest() : QueuesTest({.nodes = 3, .shards = 1, .seed = 1}) {
    set_topic("queue.enable", "true");
    send({record("v", "x-opt-delivery-id", "first")});
    run(2);
  }
  std::size_t ids_at(std::size_t broker) {
    return world.broker(broker).shard(0).queues().ids(*world.host(broker, "t", 0)).index().size();
  }
};

TEST_F(JobIdsTest, EachReplicaHasTheIdsAlsoAfterItsRestart) {
  for (std::size_t i = 0; i < world.size(); ++i) EXPECT_EQ(ids_at(i), 1u);
  const std::size_t follower = other_than(leader());
  world.crash(follower);
  world.start(follower);
  run(5);
  EXPECT_EQ(ids_at(follower), 1u);
}

TEST_F(JobIdsTest, AFormerLeaderReadsTheIdsThatReplaceItsUncommittedJobs) {
  const std::size_t former = leader();
  TestClient client = world.client(former);
  world.cut_off(former);
  client.send(produce_of("t", 0, batch_from(std::vector{record("without an id")})), kProduceVersion);
  ASSERT_TRUE(
      world.wait([&] { return world.host(former, "t", 0)->partition().log_end_offset() == Offset(2); }));
  ASSERT_TRUE(world.wait([&] { return world.leader("t", 0).value_or(former) != former; }));
  send({record("v", "x-opt-delivery-id", "second")});
  world.sim().network().heal_all();
  run(10);
  EXPECT_EQ(ids_at(former), 2u);
}

}  // namespace
}  // namespace kontiki::broker
