#include "metadata/subscriptions.h"

#include "builder.h"
#include "metadata/replay_levels.h"

#include <gtest/gtest.h>

namespace kontiki::metadata {
namespace {

class SubscriptionsTest : public testing::Test, public Built {
 protected:
  void subscribe(std::uint32_t level, const Configs& of_topic) {
    register_nodes({1});
    apply(RaiseLevel{level});
    apply(CreateTopic{"t", uuid(1), of_topic, {nodes({1})}});
    for (const char* group : {"t.a", "t.b"}) apply(HoldTopic{group, uuid(1), 5});
  }
  static Configs temporary_hold() {
    return {{"retention.unfinished", "true"}, {"retention.unfinished.temporary", "true"}};
  }
};

TEST_F(SubscriptionsTest, OnlyTheLastDeletionEndsATemporaryHold) {
  subscribe(kLevelOfGuardedSubscriptions, temporary_hold());
  apply(ReleaseTopics{"t.a", {}});
  EXPECT_EQ(cluster.topic("t")->configs, temporary_hold());
  apply(ReleaseTopics{"t.b", {}});
  EXPECT_TRUE(cluster.topic("t")->configs.empty());
}

TEST_F(SubscriptionsTest, AnOlderLevelKeepsTheHoldAsReleasedBrokersDo) {
  subscribe(kLevelOfGuardedSubscriptions - 1, temporary_hold());
  for (const char* group : {"t.a", "t.b"}) apply(ReleaseTopics{group, {}});
  EXPECT_EQ(cluster.topic("t")->configs, temporary_hold());
}

TEST_F(SubscriptionsTest, ADeclaredOneIsDeletedUntilItHoldsItsTopicAgain) {
  subscribe(kLevelOfGuardedSubscriptions, {});
  apply(SetGroupConfigs{"t.a", {{"share.release.backoff.mode", "exponential"}}, {}});
  apply(SetGroupConfigs{"t.b", {{"share.auto.offset.reset", "earliest"}}, {}});
  for (const char* group : {"t.a", "t.b"}) apply(ReleaseTopics{group, {}});
  EXPECT_TRUE(is_deleted_subscription(cluster, "t", "t.a"));
  EXPECT_FALSE(is_deleted_subscription(cluster, "t", "t.b"));
  apply(HoldTopic{"t.a", uuid(1), 6});
  EXPECT_FALSE(is_deleted_subscription(cluster, "t", "t.a"));
}

TEST_F(SubscriptionsTest, ADeclaredOneIsDeletedWithItsTopic) {
  subscribe(13, temporary_hold());
  apply(SetGroupConfigs{"t.a", {{"share.release.backoff.mode", "exponential"}}, {}});
  apply(SetGroupConfigs{"t.b", {{"share.auto.offset.reset", "earliest"}}, {}});
  apply(DeleteTopic{uuid(1)});
  apply(CreateTopic{"t", uuid(2), {}, {nodes({1})}});
  EXPECT_TRUE(is_deleted_subscription(cluster, "t", "t.a"));
  EXPECT_FALSE(cluster.is_deleted_group("t.b"));
  apply(HoldTopic{"t.a", uuid(2), 6});
  EXPECT_FALSE(is_deleted_subscription(cluster, "t", "t.a"));
}

TEST_F(SubscriptionsTest, AtLevel12ItOutlivesItsTopicAsOnReleasedBrokers) {
  subscribe(12, temporary_hold());
  apply(SetGroupConfigs{"t.a", {{"share.release.backoff.mode", "exponential"}}, {}});
  apply(DeleteTopic{uuid(1)});
  EXPECT_FALSE(cluster.is_deleted_group("t.a"));
}

}  // namespace
}  // namespace kontiki::metadata
