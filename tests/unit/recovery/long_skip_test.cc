// The clock lengthens the skips of a recovery, so two recoveries of the same folder share no number.
#include "metadata/schemas/registry.h"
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
  Plan plan_at(std::uint64_t place) {
    lone.skipped_offsets = offsets_skipped_in(Term(place));
    return make_plan(lone).value();
  }
  static std::int64_t skipped_by(const Plan& plan) {
    for (const auto& [log_id, forced] : plan.forced)
      if (forced.name.topic == "t") return forced.skipped;
    return -1;
  }

  Case lone;
};

TEST_F(LongSkip, ALaterRecoverySkipsMoreIds) {
  const Plan first = plan_at(100);
  const Plan second = plan_at(160);
  EXPECT_EQ(skipped_by(second) - skipped_by(first), 60 * kOffsetsPerPlace);
  EXPECT_EQ(first.metadata.next_producer_id().value, kSkippedProducerIds + 100 * kProducerIdsPerPlace);
  EXPECT_EQ(second.metadata.next_producer_id().value, kSkippedProducerIds + 160 * kProducerIdsPerPlace);
  EXPECT_EQ(second.metadata.registry().highest_id() - first.metadata.registry().highest_id(), 60);
}

TEST_F(LongSkip, ACopyThatHasMissedARecoveryGoesOnBehindItsLongestSkip) {
  const Plan first = plan_at(kPlaces - 1);
  lone.reports.front().copies.at(kMetadataLog).state = first.metadata.snapshot();
  const Plan second = plan_at(1);
  EXPECT_GT(skipped_by(second), skipped_by(first) + kSkippedOffsets);
  EXPECT_EQ(second.metadata.next_producer_id().value, 2 * kSkippedProducerIds + kProducerIdsPerPlace);
}

}  // namespace
}  // namespace kontiki::recovery
