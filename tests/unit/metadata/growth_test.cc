// A cluster that has grown to three brokers raises a number of replicas that nobody chose.

#include "metadata/placement/growth.h"

#include "healing_fixture.h"
#include "metadata/levels.h"
#include "metadata/names.h"
#include "metadata/settings/notes.h"

namespace kontiki::metadata {
namespace {

class GrowthBeforeItsLevel : public HealingFixture {
 protected:
  GrowthBeforeItsLevel() {
    apply(RaiseLevel{kLevelMin});
    facts.growth = {.has_topics = true, .has_internal_topics = true};
    add_broker(1);
    add_topic({nodes({1})});
    add_broker(2);
  }
};

class GrowthTest : public GrowthBeforeItsLevel {
 protected:
  GrowthTest() { apply(RaiseLevel{kLevelOfGrowth}); }
};

TEST_F(GrowthBeforeItsLevel, WaitsForTheUpgrade) {
  add_broker(3);
  EXPECT_EQ(settle(), 0u);
  EXPECT_EQ(error_of(MoveReplicas{uuid(0), 0, 0, nodes({1}), nodes({1, 2, 3})}),
            Error::kInvalidReplicationFactor);
  apply(RaiseLevel{kLevelOfGrowth});
  EXPECT_EQ(settle(), 1u);
}

TEST_F(GrowthTest, TheThirdBrokerBringsBothReplicasAtOnce) {
  EXPECT_EQ(settle(), 0u);
  add_broker(3);
  broker(3).running_ms = 0;
  EXPECT_EQ(plan_and_decide(), 1u);
  EXPECT_TRUE(is_growing(info()));
  finish_moves();
  EXPECT_EQ(info().replicas, nodes({1, 2, 3}));
  EXPECT_EQ(settle(), 0u);
}

TEST_F(GrowthTest, AChosenNumberStays) {
  add_topic({nodes({1})}, 1, true);
  apply(CreateTopic{"chosen", uuid(2), {{std::string(kChosenReplicasNote), "true"}}, {nodes({1})}});
  apply(CreateTopic{std::string(kGroupsTopic), uuid(3), {}, {nodes({1})}});
  add_broker(3);
  facts.growth.has_internal_topics = false;
  EXPECT_EQ(settle(), 1u);
  EXPECT_EQ(info().replicas.size(), 3u);
  facts.growth.has_internal_topics = true;
  EXPECT_EQ(settle(), 1u);
  EXPECT_EQ(cluster.partition(kGroupsTopic, 0)->replicas.size(), 3u);
}

TEST_F(GrowthTest, APartitionWaitsUntilTwoBrokersHaveRoom) {
  partition_bytes = 10 * kGiB;
  add_broker(3);
  broker(3).free_bytes = kGiB;
  EXPECT_EQ(settle(), 0u);
  broker(3).free_bytes = 100 * kGiB;
  EXPECT_EQ(settle(), 1u);
}

TEST_F(GrowthTest, AFullDiskWithdrawsTheMove) {
  add_broker(3);
  ASSERT_EQ(plan_and_decide(), 1u);
  broker(3).free_bytes = 0;
  EXPECT_EQ(settle(), 1u);
  EXPECT_EQ(info().replicas, nodes({1}));
  EXPECT_TRUE(lacks_replicas(cluster, *cluster.topic("t"), info(), facts.growth));
}

TEST_F(GrowthTest, NoCommandTakesAReplicaAway) {
  add_broker(3);
  EXPECT_EQ(error_of(MoveReplicas{uuid(0), 0, 0, nodes({1}), nodes({2, 3})}),
            Error::kInvalidReplicationFactor);
  settle();
  EXPECT_EQ(error_of(MoveReplicas{uuid(0), 0, 1, nodes({1, 2, 3}), nodes({1})}),
            Error::kInvalidReplicationFactor);
}

}  // namespace
}  // namespace kontiki::metadata
