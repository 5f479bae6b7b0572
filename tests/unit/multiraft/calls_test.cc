// Each shard calls other nodes over its own links.
#include "multiraft/shard_parts.h"
#include "world.h"

#include <string>

namespace kontiki::multiraft::test {
namespace {

class ShardCalls : public testing::Test {
 protected:
  ShardCalls() {
    world.start_all({kLog});
    world.simulation.run_for(2'000'000);
  }
  void call(std::size_t shard, std::string& answer) {
    world.host(7).node->shard(shard).call(
        NodeId(42), Slice::copy_of(fmt::format("call {}", shard)), 60'000'000,
        [&answer](const auto& got) { answer += got ? got->text() : "none"; });
  }

  World world{12, {7, 11, 42}, 3};
  std::string first, last;
};

TEST_F(ShardCalls, EachShardGetsItsOwnAnswer) {
  call(0, first);
  call(2, last);
  world.simulation.run_for(100'000);
  EXPECT_EQ(first, "call 0 on shard 0");
  EXPECT_EQ(last, "call 2 on shard 2");
}

TEST_F(ShardCalls, AnAnswerTakesTheFirstLinkWhileItsOwnIsDown) {
  world.host(42).node->shard(2).parts().transport.remove(world.slot(0));
  world.simulation.run_for(1'000'000);
  call(2, last);
  world.simulation.run_for(100'000);
  EXPECT_EQ(last, "call 2 on shard 2");
}

TEST_F(ShardCalls, TheyEndOnceWhenTheNodeIsDown) {
  world.power_off(42);
  ASSERT_TRUE(world.host(7).node->shard(2).reaches(NodeId(42)));
  call(2, last);
  world.simulation.run_for(1'000'000);
  EXPECT_EQ(last, "none");
  EXPECT_FALSE(world.host(7).node->shard(2).reaches(NodeId(42)));
  world.simulation.run_for(70'000'000);
  EXPECT_EQ(last, "none");
}

}  // namespace
}  // namespace kontiki::multiraft::test
