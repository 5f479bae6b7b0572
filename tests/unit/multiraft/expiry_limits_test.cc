// A record expires only if the limits of a majority say so.
#include "multiraft/expiry_limits.h"

#include <gtest/gtest.h>

#include <limits>

namespace kontiki::multiraft {
namespace {

Configuration three_voters_and_a_learner() {
  Configuration members;
  members.voters = {NodeId(1), NodeId(2), NodeId(3)};
  members.learners = {NodeId(4)};
  return members;
}

TEST(ExpiryLimitsTest, EachLimitIsThatOfAMajority) {
  const ExpiryLimits eager{900, 900, 0, Offset(90)};
  EXPECT_EQ(ExpiryLimits::of_majority(three_voters_and_a_learner(), {{NodeId(1), eager},
                                                                     {NodeId(2), {100, 0, 50, Offset(10)}},
                                                                     {NodeId(3), {0, 200, -1, Offset(20)}},
                                                                     {NodeId(4), eager}}),
            (ExpiryLimits{100, 200, 50, Offset(20)}));
}

TEST(ExpiryLimitsTest, AMinorityLetsNothingGo) {
  const ExpiryLimits eager{900, 900, 0, Offset(90)};
  Configuration members = three_voters_and_a_learner();
  EXPECT_EQ(ExpiryLimits::of_majority(members, {{NodeId(1), eager}, {NodeId(4), eager}}), ExpiryLimits());
  members.outgoing = {NodeId(1), NodeId(5), NodeId(6)};
  EXPECT_EQ(ExpiryLimits::of_majority(members, {{NodeId(1), eager}, {NodeId(2), eager}}), ExpiryLimits());
}

TEST(ExpiryLimitsTest, AClockThatIsAheadTakesNoMoreThanTheOthers) {
  const storage::Retention own{.time_ms = 1000};
  const std::int64_t right_ms = 5000, wrong_ms = 90'000;
  const storage::Retention narrowed = ExpiryLimits::of(own, right_ms).narrow(own, wrong_ms);
  EXPECT_TRUE(narrowed.has_expired(3999, Offset(1), wrong_ms));
  EXPECT_FALSE(narrowed.has_expired(4000, Offset(1), wrong_ms));
}

TEST(ExpiryLimitsTest, AnEndlessRetentionExpiresNothing) {
  for (const std::int64_t ms : {std::int64_t{-1}, std::numeric_limits<std::int64_t>::max()})
    EXPECT_FALSE(
        ExpiryLimits::of({.time_ms = ms}, 5000).narrow({.time_ms = 1}, 5000).has_expired(0, Offset(1), 5000));
}

}  // namespace
}  // namespace kontiki::multiraft
