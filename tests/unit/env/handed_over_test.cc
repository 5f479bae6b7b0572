// Which bytes a pipe hands over without a copy.
#include "env/pipe.h"
#include "sim/simulation.h"

#include <gtest/gtest.h>

#include <string>

namespace kontiki::env {
namespace {

TEST(Pipe, OnlyTheLargeRestOfOnePieceIsHandedOver) {
  sim::Simulation world(1);
  sim::SimNode& node = world.add_node("n", 2);
  const auto ends = pipe(node.executor(0), node.executor(1));
  const auto read = [&](std::size_t size) {
    Slice got;
    ends.second->read_exactly(size,
                              [&](Result<Slice, NetworkError> bytes) { got = bytes.value_or(Slice()); });
    world.run_for(sim::kSecond);
    return got;
  };
  const Slice large = Slice::copy_of("head" + std::string(kHandedOverBytesMin, 'l'));
  const Slice shared = Slice::copy_of(std::string(kHandedOverBytesMin, 's'));
  const Slice small = Slice::copy_of("small");
  ends.first->send({large, small, shared, small});
  EXPECT_EQ(read(4).text(), "head");
  EXPECT_EQ(read(kHandedOverBytesMin).data(), large.data() + 4);
  EXPECT_NE(read(small.size()).data(), small.data());
  const Slice joined = read(shared.size() + small.size());
  EXPECT_NE(joined.data(), shared.data());
  EXPECT_TRUE(joined.text() == std::string(shared.text()) + "small");
}

}  // namespace
}  // namespace kontiki::env
