// A schedule goes on after a step of the clock that is undone within a second.

#include "broker/replicas/partition_host.h"
#include "kafka/messages/schedules.h"
#include "world.h"

#include <gtest/gtest.h>

namespace kontiki::broker {
namespace {

class BriefClockStepTest : public testing::TestWithParam<std::int64_t> {};

TEST_P(BriefClockStepTest, TheScheduleMakesEveryJob) {
  using Change = kafka::ChangeScheduleRequest;
  World world({});
  ASSERT_TRUE(world.wait([&] { return world.broker(0).shard(0).cluster().level() == metadata::kLevelMax; }));
  world.create_topic("q", 1, 1, {{"queue.enable", "true"}});
  ASSERT_TRUE(world.wait_leader("q", 0));
  const Change create{
      std::string(Change::kCreate),
      {.name = "s", .queue = "q", .every_ms = 1'500, .value = Slice::copy_of(as_bytes("go"))}};
  const auto created = world.client(0).call(create, 0);
  ASSERT_EQ(created.error_code, kafka::ErrorCode::kNone) << created.error_message;
  const auto run_to = [&](std::int64_t ms) {
    const std::int64_t end_us = (created.schedule.created_ms - sim::SimClock::kWallStartMs + ms) * 1000;
    world.wait([] { return false; }, end_us - world.sim().now_us());
  };

  // The first job falls due during the step. The scheduler reads the clock only at whole seconds.
  run_to(1'300);
  world.node(0).clock().jump_wall_ms(-GetParam());
  run_to(1'700);
  world.node(0).clock().jump_wall_ms(GetParam());
  run_to(2'500);
  EXPECT_EQ(world.host(0, "q", 0)->partition().high_watermark(), Offset(1));
  run_to(7'000);
  EXPECT_EQ(world.host(0, "q", 0)->partition().high_watermark(), Offset(4));
}

INSTANTIATE_TEST_SUITE_P(Back, BriefClockStepTest, testing::Values(30'000, 900'000));

}  // namespace
}  // namespace kontiki::broker
