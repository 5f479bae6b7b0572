// A schedule that makes no jobs is marked, and a healthy one is not.
#include "kafka_client/jobs/schedules.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string_view>

namespace kontiki::kafka_client {
namespace {

TEST(ScheduleProblemTest, TheLeadersTimesDecideTheMark) {
  constexpr std::int64_t kAskedMs = 1'800'000'000'000, kOneHourMs = 3'600'000;
  Schedule schedule;
  schedule.every_ms = kOneHourMs;
  const auto mark_with = [&](std::int64_t next_ms) {
    schedule.next_ms = next_ms;
    const ScheduleProblem* problem = problem_of_schedule(schedule, kAskedMs);
    return problem == nullptr ? std::string_view() : problem->mark;
  };
  EXPECT_EQ(mark_with(kAskedMs + kOneHourMs), "");
  EXPECT_EQ(mark_with(kAskedMs - 15'000), "");
  EXPECT_EQ(mark_with(kAskedMs - 31'000), "overdue");
  EXPECT_EQ(mark_with(-1), "unknown");
  EXPECT_EQ(mark_with(kAskedMs + 2 * kOneHourMs), "resting");
  schedule.every_ms = 0;
  EXPECT_EQ(mark_with(kAskedMs + 2 * kOneHourMs), "");
  schedule.last_ms = kAskedMs + kOneHourMs;
  EXPECT_EQ(mark_with(kAskedMs + 2 * kOneHourMs), "resting");
  schedule.paused = true;
  EXPECT_EQ(mark_with(-1), "");
}

}  // namespace
}  // namespace kontiki::kafka_client
