#include "kafka_client/gone_watch.h"

#include "sim/simulation.h"

#include <gtest/gtest.h>

#include <vector>

namespace kontiki::kafka_client {
namespace {

class GoneWatchTest : public ::testing::Test {
 protected:
  GoneWatch::Find finder() {
    return [this](Destinations overdue) { return find(std::move(overdue)); };
  }
  Task<Destinations> find(Destinations overdue) {
    asked_.push_back(std::move(overdue));
    co_await loop_.pause(1000);
    if (fails_) co_await refuse(Code::kUnavailable, "no answer");
    co_return gone_;
  }

  sim::Simulation world_{1};
  sim::SimNode& node_ = world_.add_node("n");
  const Loop loop_{node_.executor(0), node_.clock()};
  std::vector<Destinations> asked_;
  Destinations gone_;
  bool fails_ = false;
};

TEST_F(GoneWatchTest, OnlyTheWaitsForABrokerThatIsGoneEndAndEachOnce) {
  GoneWatch watch(loop_, {.every_us = 100'000}, finder());
  int ones = 0;
  int twos = 0;
  const GoneWatch::Waiting one(watch, {1}, 20 * kSecondUs, [&] { ++ones; });
  const GoneWatch::Waiting two(watch, {2}, 0, [&] { ++twos; });
  gone_ = {{1}};
  fails_ = true;
  world_.run_for(kSecondUs);
  EXPECT_EQ(ones, 0);
  fails_ = false;
  world_.run_for(kSecondUs);
  EXPECT_EQ(std::pair(ones, twos), std::pair(1, 0));
}

TEST_F(GoneWatchTest, AnExpensiveLookWaitsUntilAnAnswerIsOverdueAndEndsWithTheLastWait) {
  GoneWatch watch(loop_, {.every_us = 100'000, .overdue_us = kSecondUs}, finder());
  {
    const GoneWatch::Waiting poll(watch, {1}, 5 * kSecondUs, [] { ADD_FAILURE() << "it is not gone"; });
    world_.run_for(5'900'000);
    EXPECT_TRUE(asked_.empty());
    world_.run_for(200'000);
    ASSERT_FALSE(asked_.empty());
    EXPECT_EQ(asked_.back(), Destinations{{1}});
  }
  EXPECT_TRUE(world_.run_until_idle());
}

}  // namespace
}  // namespace kontiki::kafka_client
