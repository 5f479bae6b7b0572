// A shard compacts one log at a time. Neither a busy log nor an unreadable one takes the time of the others.

#include "broker/replicas/partition_host.h"
#include "unit/broker/world.h"

#include <map>
#include <string>
#include <vector>

namespace kontiki::broker {
namespace {

class CompactionTurns : public testing::Test {
 protected:
  void create(const std::string& topic) {
    world.create_topic(
        topic, 1, 1,
        {{"cleanup.policy", "compact"}, {"segment.ms", "1000"}, {"min.cleanable.dirty.ratio", "0.01"}});
  }
  void put(const std::string& topic, std::size_t bytes) {
    const std::vector<RecordToBuild> records = {
        {"k", std::string(bytes, 'v'), world.node(0).clock().wall_ms()}};
    ASSERT_EQ(
        only(world.client(0).call(produce_of(topic, 0, build_batch(records)), kProduceVersion)).error_code,
        kafka::ErrorCode::kNone);
  }
  std::uint64_t size(const std::string& topic) { return world.host(0, topic, 0)->replica()->size_bytes(); }

  World world{{.nodes = 1, .shards = 1}};
};

// The shard has more to compact than it gets done.
TEST_F(CompactionTurns, SmallLogsHaveTheirTurnsBesideLargeOnes) {
  std::map<std::string, int> turns;
  for (int number = 100; number < 340; ++number) turns[std::to_string(number)] = 0;
  for (const auto& [topic, count] : turns) create(topic);
  std::map<std::string, std::uint64_t> sizes;
  for (int round = 0; round < 20; ++round) {
    for (auto& [topic, count] : turns) {
      const std::size_t bytes = topic < "220" ? 4000 : 1000;
      // A join of files frees a few headers too, but only a turn frees a value.
      if (size(topic) + bytes / 2 < sizes[topic]) ++count;
      put(topic, bytes);
      sizes[topic] = size(topic);
    }
    world.sim().run_for(30 * kSecond);
  }
  for (const auto& [topic, count] : turns) EXPECT_TRUE(count >= 1 && count <= 3) << topic << ": " << count;
}

TEST_F(CompactionTurns, AFailedCompactionPausesForMinutes) {
  create("t");
  for (int i = 0; i < 9; ++i) put("t", 1000);
  world.node(0).disk().fail_by_chance(sim::DiskOp::kRead, 1, 1, env::DiskError::kIo);
  world.sim().run_for(100 * kSecond);
  world.node(0).disk().clear_faults();
  world.sim().run_for(150 * kSecond);
  EXPECT_GT(size("t"), 9000U);
  EXPECT_TRUE(world.wait([&] { return size("t") < 4000; }, 600 * kSecond));
}

}  // namespace
}  // namespace kontiki::broker
