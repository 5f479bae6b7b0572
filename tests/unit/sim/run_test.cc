// A run of the simulator is repeatable, event for event, and finds nothing wrong with a cluster that is well.

#include "sim/run/run.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <string>

namespace kontiki::sim {
namespace {

Summary short_run(std::uint64_t seed) {
  Plan plan = draw_plan(seed);
  plan.safety_us = 5'000'000;
  Run run(plan, false);
  EXPECT_TRUE(run.execute()) << (run.violation() ? run.violation()->what : "");
  return run.summary();
}

TEST(SimulatorTest, TheSameSeedIsTheSameRunEventForEvent) {
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    const Summary one = short_run(seed), two = short_run(seed);
    EXPECT_EQ(one.trace, two.trace);
    EXPECT_EQ(one.events, two.events);
    EXPECT_EQ(one.acknowledged, two.acknowledged);
    EXPECT_EQ(one.consumed, two.consumed);
    EXPECT_EQ(one.faults, two.faults);
    EXPECT_GT(one.acknowledged, 0u);
    EXPECT_GT(one.consumed, 0u);
  }
}

TEST(SimulatorTest, ConsumersWithARackReadFromFollowersUnderFaults) {
  Plan plan = draw_plan(1);
  plan.nodes = plan.seeds = plan.racks = 3;
  plan.topics = {{.name = "t0", .partitions = 3, .replication = 3, .segment_bytes = 16 << 10}};
  plan.keyed_producers = plan.deleters = plan.old_brokers = 0;
  plan.safety_us = 5'000'000;
  sim::Run run(plan, false);
  EXPECT_TRUE(run.execute()) << run.violation().value_or(Violation{}).what;
  EXPECT_GT(run.summary().from_followers, 0u);
}

// The other clients are few, so the faults of a seed meet steps and children at a small cost.
TEST(SimulatorTest, StepsAndChildrenOutlastTheFaultsOfASeed) {
  const char* wanted = std::getenv("KONTIKI_TEST_PIPELINE_SEEDS");
  const std::uint64_t seeds = wanted == nullptr ? 2 : std::stoull(wanted);
  for (std::uint64_t seed = 1; seed <= seeds && !HasFailure(); ++seed) {
    const Plan drawn = draw_plan(seed);
    Plan plan{.seed = seed,
              .node = drawn.node,
              .topics = {{.name = "t0", .partitions = 1, .replication = 3, .segment_bytes = 16 << 10}},
              .producers = 1,
              .consumers = 1,
              .admins = 0,
              .share_groups = 1,
              .share_members = 1,
              .jobs = std::nullopt,
              .has_pipelines = true,
              .pause_us = 1'000'000,
              .safety_us = 30'000'000,
              .every_us = drawn.every_us,
              .scrub_every_ms = drawn.scrub_every_ms};
    for (const FaultKind long_lasting : {FaultKind::kDiskStaysFull, FaultKind::kDeath})
      plan.every_us[static_cast<std::size_t>(long_lasting)] = 0;
    plan.settle();
    sim::Run run(plan, false);
    EXPECT_TRUE(run.execute()) << "seed " << seed << ": " << run.violation().value_or(Violation{}).what;
    EXPECT_GT(run.summary().parents, 0U) << "seed " << seed;
  }
}

TEST(SimulatorTest, OtherSeedsAreOtherRuns) {
  EXPECT_NE(short_run(1).trace, short_run(2).trace);
}

}  // namespace
}  // namespace kontiki::sim
