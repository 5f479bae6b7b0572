// The first partition of a fetch that has records gives a batch, on whichever shard it lives.
#include "broker/shard_broker.h"
#include "world.h"

#include <string>
#include <vector>

namespace kontiki::broker {
namespace {

class FetchOrder : public testing::Test {
 protected:
  static constexpr std::int32_t kPartitions = 12;
  static constexpr std::size_t kValueBytes = 10'000;

  // The request names an idle partition, then one of another shard, then a busy one of the first shard.
  void SetUp() override {
    world_.create_topic("t", kPartitions, 1);
    std::vector<std::vector<std::int32_t>> by_shard(2);
    for (std::int32_t i = 0; i < kPartitions; ++i)
      by_shard[world_.broker(0).shard(0).shard_of(world_.group("t", i))].push_back(i);
    ASSERT_GE(by_shard[0].size(), 2U);
    ASSERT_FALSE(by_shard[1].empty());
    order_ = {by_shard[0][0], by_shard[1][0], by_shard[0][1]};
    TestClient producer = world_.client(0);
    producer.call(produce_of("t", order_[1], batch_of({std::string(kValueBytes, 'a')})), kProduceVersion);
    producer.call(produce_of("t", order_[2], batch_of({std::string(kValueBytes / 2, 'b')})), kProduceVersion);
  }

  // The number of records of each partition, in the order of the request.
  std::vector<std::size_t> fetch(std::int32_t max_bytes, std::int32_t partition_max_bytes) {
    auto request = fetch_of("t", 0, 0);
    request.max_bytes = max_bytes;
    request.topics[0].partitions.clear();
    for (const std::int32_t partition : order_)
      request.topics[0].partitions.push_back(
          {.partition = partition, .partition_max_bytes = partition_max_bytes});
    const auto response = world_.client(0).call(request, kFetchVersion);
    std::vector<std::size_t> counts;
    for (const auto& partition : response.responses.at(0).partitions)
      counts.push_back(records_of(partition).size());
    return counts;
  }

 private:
  World world_{{.shards = 2}};
  std::vector<std::int32_t> order_;
};

TEST_F(FetchOrder, ABatchAboveThePartitionsLimitComesBesideABusyPartition) {
  EXPECT_EQ(fetch(1 << 20, 8000), (std::vector<std::size_t>{0, 1, 1}));
}

TEST_F(FetchOrder, ALaterPartitionDoesNotTakeTheWholeAnswer) {
  EXPECT_EQ(fetch(6000, 1 << 20), (std::vector<std::size_t>{0, 1, 0}));
}

}  // namespace
}  // namespace kontiki::broker
