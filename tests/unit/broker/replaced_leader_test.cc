// A leader that was replaced during a pause tells no old end of the log.

#include "kafka/messages/list_offsets.h"
#include "world.h"

namespace kontiki::broker {
namespace {

TEST(ReplacedLeader, TellsNoOldEndOfTheLog) {
  World world(kThree);
  world.create_topic("t", 1, 3);
  const std::size_t old = *world.leader("t", 0);
  TestClient client = world.client(old);
  ASSERT_EQ(only(client.call(produce_of("t", 0, batch_of({"a"})), kProduceVersion)).base_offset, 0);
  kafka::ListOffsetsRequest request;
  request.topics.emplace_back().name = "t";
  request.topics[0].partitions.push_back({.partition_index = 0, .timestamp = -1});
  ASSERT_EQ(client.call(request, 7).topics.at(0).partitions.at(0).offset, 1);

  world.node(old).pause();
  world.cut_off(old);
  const auto id = client.send(request, 7);
  world.sim().run_for(5 * kSecond);
  const std::size_t next = world.host(other_than(old), "t", 0)->serves() ? other_than(old) : (old + 2) % 3;
  ASSERT_EQ(only(world.client(next).call(produce_of("t", 0, batch_of({"b"})), kProduceVersion)).base_offset,
            1);
  world.node(old).resume();

  const auto answer = client.receive<kafka::ListOffsetsRequest>(id, 7).topics.at(0).partitions.at(0);
  EXPECT_EQ(answer.error_code, kafka::ErrorCode::kNotLeaderOrFollower);
  EXPECT_EQ(answer.offset, -1);
}

}  // namespace
}  // namespace kontiki::broker
