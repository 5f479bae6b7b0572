#include "posix/batch_scheduling.h"

#include "posix/workers.h"

#include <gtest/gtest.h>

#include <future>
#include <sched.h>

namespace kontiki::posix {
namespace {

class BatchSchedulingTest : public testing::Test {
 protected:
  void SetUp() override {
    if (::sched_getscheduler(0) != SCHED_OTHER) GTEST_SKIP() << "the test runs under another policy";
  }
  int policy_of_other_thread() {
    std::promise<int> policy;
    auto result = policy.get_future();
    other_.add([policy = std::move(policy)]() mutable { policy.set_value(::sched_getscheduler(0)); });
    return result.get();
  }

 private:
  Workers other_{1, "test"};
};

TEST_F(BatchSchedulingTest, AllThreadsHaveThePolicyWhileManyRequestsCome) {
  BatchScheduling scheduling;
  std::uint64_t total = 0;
  const auto expect_after = [&](std::uint64_t receives, int policy) {
    scheduling.look(total += receives);
    EXPECT_EQ(::sched_getscheduler(0), policy) << receives;
    EXPECT_EQ(policy_of_other_thread(), policy) << receives;
  };
  expect_after(BatchScheduling::kManyReceives - 1, SCHED_OTHER);
  for (int burst = 0; burst < 2; ++burst) {
    expect_after(BatchScheduling::kManyReceives, SCHED_BATCH);
    for (int look = 1; look < BatchScheduling::kCalmLooks; ++look) expect_after(0, SCHED_BATCH);
  }
  expect_after(0, SCHED_OTHER);
}

TEST_F(BatchSchedulingTest, ThePolicyOfTheOperatorStays) {
  const sched_param none{};
  ASSERT_EQ(::sched_setscheduler(0, SCHED_BATCH, &none), 0);
  BatchScheduling scheduling;
  for (int look = 0; look <= BatchScheduling::kCalmLooks; ++look)
    scheduling.look(BatchScheduling::kManyReceives);
  EXPECT_EQ(::sched_getscheduler(0), SCHED_BATCH);
  ASSERT_EQ(::sched_setscheduler(0, SCHED_OTHER, &none), 0);
}

}  // namespace
}  // namespace kontiki::posix
