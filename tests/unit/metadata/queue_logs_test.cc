#include "builder.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace kontiki::metadata {
namespace {

TEST(QueueLogs, EqualQueuesSpreadEvenlyOverAnyNumberOfShards) {
  for (const std::uint16_t shards : {2, 3, 4, 6, 8})
    for (const std::size_t partitions : {1, 2, 3, 5, 7}) {
      Built built;
      built.register_nodes({1});
      built.apply(RaiseLevel{kLevelMin});
      std::vector<std::size_t> counts(shards);
      for (int number = 1; number <= 2 * shards; ++number) {
        const std::string name = "q" + std::to_string(number);
        const MakeQueue command{.created = {{name, uuid(number), {}, std::vector(partitions, nodes({1}))},
                                            {"dlq." + name, uuid(100 + number), {}, {nodes({1})}}},
                                .shards = shards};
        built.apply(command);
        for (const PartitionInfo& one : built.cluster.topic(name)->partitions)
          ++counts[one.log_id.value % shards];
      }
      EXPECT_EQ(counts, std::vector(shards, 2 * partitions)) << shards << " shards";
      EXPECT_EQ(built.cluster.next_log_id().value, 1 + 2 * shards * (partitions + 1));
      Cluster restored;
      EXPECT_TRUE(restored.restore(built.cluster.snapshot().bytes()) && restored == built.cluster);
    }
}

}  // namespace
}  // namespace kontiki::metadata
