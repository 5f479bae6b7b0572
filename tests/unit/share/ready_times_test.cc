#include "share/ready_times.h"

#include <gtest/gtest.h>

namespace kontiki::share {
namespace {

class ReadyTimesTest : public testing::Test {
 protected:
  void put(const Part& part, std::int64_t now_ms) {
    times.apply(window, {.group = "g", .start = {}, .lock = {}, .parts = {part}}, now_ms);
    window.put(part, {"m", 1});
  }
  void TearDown() override { EXPECT_EQ(times.broken_invariant(window), ""); }

  Window window;
  ReadyTimes times;
};

TEST_F(ReadyTimesTest, ATakenJobLeavesTheTimesOfItsNeighbours) {
  put({Offset(0), Offset(4), State::kBackingOff}, 1);
  put({Offset(0), Offset(4)}, 2);
  put({Offset(2), Offset(2), State::kAcquired, 1}, 3);
  EXPECT_EQ(times.run_of(Offset(1)).value().since_ms, 2);
  EXPECT_EQ(times.run_of(Offset(3)).value().since_ms, 2);
  EXPECT_FALSE(times.run_of(Offset(2)));
}

TEST_F(ReadyTimesTest, ManyRetriesNeedFewRuns) {
  for (std::int64_t n = 0; n < 10'000; ++n) put({Offset(n), Offset(n), State::kAvailable, 1}, n);
  EXPECT_EQ(times.runs().size(), ReadyTimes::kExactRunsMax);
  EXPECT_TRUE(times.run_of(Offset(9'999)));
}

}  // namespace
}  // namespace kontiki::share
