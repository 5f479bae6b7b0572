// RemovalPacer: a burst of removals leaves the device to the flushes, and removals that fall behind catch up.
#include "posix/disk/removal_pacer.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace kontiki::posix {
namespace {

class RemovalPacerTest : public testing::Test {
 protected:
  static constexpr std::int64_t kStepUs = 4'000;
  static constexpr std::int64_t kOneSecondUs = 1'000'000;

  // One step of work, and the rest after it. Returns the rest.
  std::int64_t step() {
    const std::int64_t rest_us = pacer.rest_us(now_us, now_us + kStepUs);
    now_us += kStepUs + rest_us;
    return rest_us;
  }

  RemovalPacer pacer;
  std::int64_t now_us = 100 * kOneSecondUs;
};

TEST_F(RemovalPacerTest, ABurstOfManyRemovalsKeepsItsRests) {
  constexpr int kPartitions = 100;
  for (int i = 0; i < kPartitions; ++i) pacer.queued(now_us);
  for (int i = 0; i < kPartitions; ++i) {
    pacer.begun();
    ASSERT_EQ(step(), 3 * kStepUs) << "removal " << i;
  }
}

TEST_F(RemovalPacerTest, ALongRemovalKeepsItsRestsWhileNoOtherWaits) {
  pacer.queued(now_us);
  pacer.begun();
  now_us += 600 * kOneSecondUs;
  EXPECT_EQ(step(), 3 * kStepUs);
}

TEST_F(RemovalPacerTest, RestsShrinkWithTheLongestWaitAndReturnAfterIt) {
  pacer.queued(now_us);
  for (const std::int64_t rests : {2, 1, 0, 0}) {
    now_us += 5 * kOneSecondUs;
    EXPECT_EQ(step(), rests * kStepUs);
  }
  pacer.queued(now_us);
  EXPECT_EQ(step(), 0);
  pacer.begun();
  EXPECT_EQ(step(), 3 * kStepUs);
}

// Each second brings a removal that takes nine tenths of a second without rests.
TEST_F(RemovalPacerTest, RemovalsKeepUpWithRetentionThatNeedsMostOfTheTime) {
  constexpr int kSteps = 9 * kOneSecondUs / 10 / kStepUs;
  const std::int64_t first_us = now_us;
  std::int64_t next_us = first_us;
  std::int64_t longest_wait_us = 0;
  for (std::int64_t second = 0; second < 600; ++second) {
    const std::int64_t queued_us = first_us + second * kOneSecondUs;
    now_us = std::max(now_us, queued_us);
    longest_wait_us = std::max(longest_wait_us, now_us - queued_us);
    for (int i = 0; i < kSteps; ++i) {
      for (; next_us <= now_us; next_us += kOneSecondUs) pacer.queued(next_us);
      if (i == 0) pacer.begun();
      step();
    }
  }
  EXPECT_LE(longest_wait_us, 16 * kOneSecondUs);
}

}  // namespace
}  // namespace kontiki::posix
