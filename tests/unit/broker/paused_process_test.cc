// A pause of the whole process that falls into a request is not followed by a rest in proportion.

#include "broker/connections/request_queue.h"
#include "sim/simulation.h"

#include <gtest/gtest.h>

namespace kontiki::broker {
namespace {

TEST(PausedProcess, ServesSlowRequestsAgainWithinHalfASecond) {
  sim::Simulation simulation{1};
  sim::SimNode& node = simulation.add_node("n");
  Deadlines deadlines(node.clock(), node.executor(0));
  RequestQueue requests(node.clock(), deadlines, [] { return true; });
  requests.worked(60'000'000);
  EXPECT_FALSE(requests.is_free());
  simulation.run_for(500'000);
  EXPECT_TRUE(requests.is_free());
}

}  // namespace
}  // namespace kontiki::broker
