// The indexes of results on all shards share half of a broker's budget.

#include "broker/replicas/state_budget.h"
#include "queue_fixture.h"

namespace kontiki::broker {
namespace {

class ResultIndexBoundTest : public QueuesTest {
 protected:
  ResultIndexBoundTest() : QueuesTest({.nodes = 3, .shards = 2, .limits = {.state_bytes_max = 200'000}}) {}
  StateBudget& budget_of(std::size_t shard) { return world.broker(0).shard(shard).state_budget(); }
};

TEST_F(ResultIndexBoundTest, OnlyAnIndexAboveAnEqualPartOfAllShardsIsTooLarge) {
  const LogId large(9000), small(9001);
  budget_of(0).count_result_index(large, 80'000);
  run(1);
  EXPECT_FALSE(budget_of(0).is_result_index_too_large(80'000));

  budget_of(1).count_result_index(small, 30'000);
  // The count of the partition's state leaves its index alone.
  budget_of(1).count(small, {});
  run(1);
  EXPECT_EQ(budget_of(1).of_shard().results, 30'000U);
  EXPECT_TRUE(budget_of(0).is_result_index_too_large(80'000));
  EXPECT_FALSE(budget_of(1).is_result_index_too_large(30'000));

  budget_of(1).count_result_index(small, 0);
  run(1);
  EXPECT_FALSE(budget_of(0).is_result_index_too_large(80'000));
}

}  // namespace
}  // namespace kontiki::broker
