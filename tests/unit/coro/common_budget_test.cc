#include "coro/budget.h"
#include "sim/simulation.h"

#include <gtest/gtest.h>

namespace kontiki::coro {
namespace {

TEST(CommonBudget, AHoldWaitsForTheBytesOfAnotherThread) {
  sim::Simulation world(1);
  sim::SimNode& node = world.add_node("n");
  const Loop loop{node.executor(0), node.clock()};
  CommonCount held = 0;
  Budget one(loop, 1000, &held);
  Budget other(loop, 1000, &held);
  Budget::Hold first(one);
  Budget::Hold second(other);
  first.resize(600);
  const Task<> growing = second.grow_to(500);
  world.run_for(5 * kSecondUs);
  EXPECT_FALSE(growing.is_done());
  first.resize(100);
  world.run_for(50 * kMillisecondUs);
  EXPECT_EQ(one.held_bytes(), 600U);
}

}  // namespace
}  // namespace kontiki::coro
