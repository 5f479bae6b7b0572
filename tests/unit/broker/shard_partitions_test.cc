#include "broker/shard/shard_partitions.h"

#include "base/prng.h"

#include <gtest/gtest.h>

#include <vector>

namespace kontiki::broker {
namespace {

TEST(ShardPartitionsTest, EachShardFindsExactlyItsLogsAlsoAmongAddedPartitions) {
  Prng prng(1);
  for (int round = 0; round < 500; ++round) {
    const std::size_t shard_count = 1 + prng.below(33);
    std::vector<metadata::PartitionInfo> partitions(1 + prng.below(100));
    std::vector<std::vector<LogId>> expected(shard_count);
    std::uint64_t log = prng.below(100);
    for (metadata::PartitionInfo& partition : partitions) {
      log += prng.below(10) == 0 ? 1 + prng.below(40) : 1;
      partition.log_id = expected[log % shard_count].emplace_back(log);
    }
    metadata::Topic topic;
    topic.partitions = SharedList(std::move(partitions));
    for (std::size_t shard = 0; shard < shard_count; ++shard)
      ASSERT_EQ(logs_on_shard(topic, shard, shard_count), expected[shard]) << "round " << round;
  }
}

}  // namespace
}  // namespace kontiki::broker
