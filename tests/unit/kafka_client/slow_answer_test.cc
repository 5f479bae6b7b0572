#include "env/pipe.h"
#include "kafka_client/link.h"
#include "sim/simulation.h"

#include <gtest/gtest.h>

namespace kontiki::kafka_client {
namespace {

TEST(SlowAnswer, OnlySilenceEndsACall) {
  sim::Simulation world(1);
  sim::SimNode& node = world.add_node("n");
  const Loop loop{node.executor(0), node.clock()};
  auto ends = env::pipe(loop.executor, loop.executor);
  std::size_t links = 0;
  Link link(loop, 1, std::move(ends.first), "test", links);
  const Task<> calling = link.negotiate();
  for (int second = 0; second < 60; second += 4) {
    ends.second->send({Slice::copy_of(as_bytes(std::string_view("\0\0\1\0", 4)))});
    world.run_for(4 * kSecondUs);
  }
  EXPECT_FALSE(calling.is_done());
  world.run_for(6 * kSecondUs);
  EXPECT_TRUE(calling.is_done() && link.has_timed_out());
}

}  // namespace
}  // namespace kontiki::kafka_client
