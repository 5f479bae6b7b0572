// The majority's time is found from any mix of right and wrong clocks.

#include "broker/cluster/clocks/clock_vote.h"

#include <gtest/gtest.h>

namespace kontiki::broker {
namespace {

TEST(ClockVote, AClockNearTheMajorityCountsAsItIs) {
  EXPECT_EQ(agreed_offset_ms({900}, {{0}, {-600'000}}, 3), 900);
}

TEST(ClockVote, AWrongClockFollowsTheMajority) {
  EXPECT_EQ(agreed_offset_ms({-600'000}, {{0}, {20}}, 3), 0);
  EXPECT_EQ(agreed_offset_ms({1'100}, {{0}, {20}}, 3), 20);
  EXPECT_EQ(agreed_offset_ms({5'000}, {{5'000}, {0}, {10}, {20}}, 5), 20);
}

TEST(ClockVote, AWrongClockAtTheLimitDoesNotSwing) {
  EXPECT_EQ(agreed_offset_ms({990, 0}, {{0}, {0}}, 3), 0);
  EXPECT_EQ(agreed_offset_ms({400, 0}, {{0}, {0}}, 3), 400);
}

TEST(ClockVote, TwoOfFiveAreNoMajority) {
  EXPECT_EQ(agreed_offset_ms({9'000, 0}, {{9'000, 0}}, 5), 0);
}

TEST(ClockVote, WithoutAMajorityTheEarlierResultStays) {
  EXPECT_EQ(agreed_offset_ms({-600'000, 0}, {{0, 0}}, 3), 0);
  EXPECT_EQ(agreed_offset_ms({-600'000}, {{0, 0}}, 3), 0) << "a broker that starts learns it";
  EXPECT_EQ(agreed_offset_ms({-600'000}, {{0}}, 3), std::nullopt);
}

TEST(ClockVote, AfterAPowerCutTheEarliestPossibleClockCounts) {
  constexpr std::int64_t kRememberedMs = -3'000'000;
  for (const std::int64_t wrong_ms : {-7'200'000L, 2'592'000'000L}) {
    EXPECT_EQ(agreed_offset_ms({wrong_ms}, {{0}}, 3, kRememberedMs), 0);
    EXPECT_EQ(agreed_offset_ms({0}, {{wrong_ms}}, 3, kRememberedMs), 0);
  }
}

TEST(ClockVote, AFolderThatIsAheadMakesNoFarClockTheClustersTime) {
  constexpr std::int64_t kFarMs = 3 * std::int64_t{86'400'000};
  constexpr std::int64_t kRememberedMs = 500'000;
  EXPECT_EQ(agreed_offset_ms({kFarMs}, {{0}}, 3, kRememberedMs), 0);
  EXPECT_EQ(agreed_offset_ms({-3'000}, {{kFarMs}, {0}}, 3, kRememberedMs), 0);
  EXPECT_EQ(agreed_offset_ms({kFarMs}, {{-7'000 * kFarMs}}, 3, kRememberedMs), kFarMs)
      << "after a long outage, the other machine starts in 1970";
}

TEST(ClockVote, ALoneBrokerTakesTheEarlierOfTheTwoTimes) {
  EXPECT_EQ(agreed_offset_ms({600'000, 0}, {}, 3), 0);
  EXPECT_EQ(agreed_offset_ms({-600'000, 0}, {}, 3), std::nullopt);
}

}  // namespace
}  // namespace kontiki::broker
