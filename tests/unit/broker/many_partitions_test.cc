// A topic with far more partitions than a shard starts or deletes at once.
#include "metadata/command.h"
#include "world.h"

#include <gtest/gtest.h>

namespace kontiki::broker {
namespace {

constexpr std::int32_t kManyPartitions = 120;

World::Options few_at_once() {
  return {.nodes = 3, .shards = 2, .seed = 41, .replicas_at_once = 3};
}

std::size_t groups_of(World& world, std::size_t i) {
  std::size_t count = 0;
  for (std::size_t shard = 0; shard < 2; ++shard)
    count += world.broker(i).node().shard(shard).replica_count();
  return count;
}

bool has_all_leaders(World& world, const std::string& topic) {
  for (std::int32_t partition = 0; partition < kManyPartitions; ++partition)
    if (!world.leader(topic, partition)) return false;
  return true;
}

TEST(ManyPartitions, AllAreThereAfterAWhileAndAfterARestart) {
  World world(few_at_once());
  ASSERT_TRUE(world.wait_ready());
  world.create_topic("big", kManyPartitions, 3);
  ASSERT_TRUE(world.wait([&] { return has_all_leaders(world, "big"); }));
  for (std::size_t i = 0; i < 3; ++i) ASSERT_TRUE(world.stop(i));
  for (std::size_t i = 0; i < 3; ++i) world.start(i);
  ASSERT_TRUE(world.wait_ready());
  EXPECT_TRUE(world.wait([&] { return has_all_leaders(world, "big"); }));
}

// Nothing of it stays: neither what ran nor what was yet to be started.
TEST(ManyPartitions, OneThatIsDeletedBeforeAllAreStartedLeavesNothing) {
  World world(few_at_once());
  ASSERT_TRUE(world.wait_ready());
  const std::size_t before = groups_of(world, 0);
  metadata::CreateTopic create{
      .name = "big",
      .id = Uuid{{1}},
      .configs = {},
      .partitions = std::vector<metadata::Replicas>(
          kManyPartitions, {World::node_id(0), World::node_id(1), World::node_id(2)})};
  ASSERT_TRUE(world.submit(0, create));
  EXPECT_LT(groups_of(world, 0), before + kManyPartitions) << "they start at once";
  ASSERT_TRUE(world.submit(0, metadata::DeleteTopic{create.id}));
  ASSERT_TRUE(world.wait([&] {
    return groups_of(world, 0) == before && groups_of(world, 1) == before && groups_of(world, 2) == before;
  }));
  world.create_topic("small", 1, 3);
  EXPECT_TRUE(world.wait_leader("small", 0));
}

}  // namespace
}  // namespace kontiki::broker
