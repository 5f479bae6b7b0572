// The clock lengthens the skips of a recovery, so two recoveries of the same folder share no number.
#include "metadata/schemas/registry.h"
#include "recovery/own_clock.h"
#include "recovery/planner.h"
#include "unit/recovery/disaster.h"

namespace kontiki::recovery {
namespace {

class LongSkip : public testing::Test, protected Disaster {
 protected:
  LongSkip() : Disaster({.nodes = 3, .shards = 1, .seed = 4}) {
    world.create_topic("t", 1, 3);
    produce("t", 0, "shared");
    world.sim().run_for(2 * kSecond);
    for (std::size_t node = 0; node < world.size(); ++node) world.crash(node);
    lone = case_of({0}, true);
  }
  Plan plan_at(std::int64_t second, const std::vector<NodeId>& own) const {
    Plan plan = make_plan(lone).value();
    begin_era_by_clock(plan, second * 1000);
    lengthen_skips_by_clock(plan, own, second * 1000);
    return plan;
  }
  static std::int64_t skipped_by(const Plan& plan) {
    for (const auto& [log_id, forced] : plan.forced)
      if (forced.name.topic == "t") return forced.skipped;
    return -1;
  }

  Case lone;
};

TEST_F(LongSkip, ALaterRecoverySkipsMore) {
  const Plan first = plan_at(100, {world.node_id(0)});
  EXPECT_EQ(skipped_by(first), offsets_skipped_in(Term(100)));
  EXPECT_EQ(skipped_by(plan_at(100, {world.node_id(1)})), kSkippedOffsets) << "the keeper's clock counts";

  const Recovery later{.the_case = lone, .plan = plan_at(160, {world.node_id(0)})};
  ASSERT_TRUE(carry_out(world.node(0).disk(), folders, later).has_value());
  world.start(0);
  EXPECT_EQ(produce("t", 0, "new"), 1 + offsets_skipped_in(Term(160)));
  const metadata::Cluster& cluster = world.broker(0).shard(0).cluster();
  EXPECT_GT(cluster.next_producer_id().value % kSkippedProducerIds, 160 << 20);
  EXPECT_GT(cluster.registry().highest_id() % kSkippedTerms, 160U);
}

TEST_F(LongSkip, ACopyThatHasMissedARecoveryGoesOnBehindItsLongestSkip) {
  const Plan first = plan_at(kPlaces - 1, {world.node_id(0)});
  lone.reports.front().copies.at(kMetadataLog).state = first.metadata.snapshot();
  EXPECT_GT(skipped_by(plan_at(1, {world.node_id(0)})), skipped_by(first) + kSkippedOffsets);
}

}  // namespace
}  // namespace kontiki::recovery
