#include "coro/budget.h"
#include "coro/loop.h"
#include "sim/simulation.h"

#include <gtest/gtest.h>

#include <string>

namespace kontiki::coro {
namespace {

class TaskTest : public ::testing::Test {
 protected:
  Task<int> fail_after(std::int64_t delay_us) {
    const Counted counted(alive_);
    if (delay_us > 0) co_await loop_.pause(delay_us);
    co_await refuse(Code::kConflict, "failed");
    steps_ += "after the failure;";
    co_return 1;
  }
  Task<> pass_on(std::int64_t delay_us) {
    co_await fail_after(delay_us);
    steps_ += "after the call;";
  }
  Task<> attempt_it(std::int64_t delay_us) {
    const Task<> task = pass_on(delay_us);
    const Outcome<> outcome = co_await attempt(task);
    steps_ += outcome ? "no problem;" : outcome.error().message + ";";
  }
  Task<> grow(Budget::Hold& hold, std::size_t bytes) {
    const Task<> growing = hold.grow_to(bytes);
    const Outcome<> outcome = co_await attempt(growing);
    steps_ += outcome ? "grown;" : "refused;";
  }

  sim::Simulation world_{1};
  sim::SimNode& node_ = world_.add_node("n");
  const Loop loop_{node_.executor(0), node_.clock()};
  std::string steps_;
  std::size_t alive_ = 0;
};

TEST_F(TaskTest, AProblemSkipsEveryCallerUpToTheOneThatAttempts) {
  const Task<> at_once = attempt_it(0);
  const Task<> later = attempt_it(kSecondUs);
  EXPECT_EQ(steps_, "failed;");
  EXPECT_FALSE(later.is_done());
  world_.run_for(2 * sim::kSecond);
  EXPECT_EQ(steps_, "failed;failed;");
  EXPECT_EQ(alive_, 0u);
}

TEST_F(TaskTest, ADestroyedTaskFreesItsLocalsAndNeverGoesOn) {
  Task<> task = attempt_it(kSecondUs);
  EXPECT_EQ(alive_, 1u);
  task = {};
  EXPECT_EQ(alive_, 0u);
  world_.run_for(2 * sim::kSecond);
  EXPECT_EQ(steps_, "");
}

TEST_F(TaskTest, ABudgetLetsARequestWaitForRoomButNotForEver) {
  Budget budget(loop_, 100);
  Budget::Hold first(budget);
  Budget::Hold second(budget);
  first.resize(80);
  const Task<> waits = grow(second, 50);
  world_.run_for(sim::kSecond);
  EXPECT_EQ(steps_, "");
  first.resize(50);
  const Task<> in_vain = grow(first, 101);
  world_.run_for(11 * sim::kSecond);
  EXPECT_EQ(steps_, "grown;refused;");
}

}  // namespace
}  // namespace kontiki::coro
