// The topics that share groups hold, and the settings of deleted groups.
#include "base/limits.h"
#include "builder.h"
#include "metadata/replay_levels.h"

#include <gtest/gtest.h>

namespace kontiki::metadata {
namespace {

class TopicHoldsTest : public testing::Test, public Built {
 protected:
  TopicHoldsTest() {
    register_nodes({1});
    apply(CreateTopic{"a", uuid(1), {}, {nodes({1}), nodes({1})}});
    apply(CreateTopic{"b", uuid(2), {}, {nodes({1})}});
    EXPECT_EQ(error_of(HoldTopic{"g", uuid(1), 5}), Error::kInvalidRequest);
    EXPECT_EQ(error_of(ReleaseTopics{"g", {}}), Error::kInvalidRequest);
    apply(RaiseLevel{kLevelOfHeldTopics});
  }
  void expect_snapshot(int version) {
    EXPECT_EQ(static_cast<int>(cluster.snapshot().data()[4]), version);
    Cluster restored;
    ASSERT_TRUE(restored.restore(cluster.snapshot().bytes()));
    EXPECT_TRUE(restored == cluster);
  }
  Error configure(const std::string& group) { return error_of(SetGroupConfigs{group, {{"a", "b"}}, {}}); }
  bool is_configured(const std::string& group) const { return !cluster.configs_of_group(group).empty(); }
};

TEST_F(TopicHoldsTest, TheFirstHoldStaysUntilItIsReleasedOrItsTopicIsDeleted) {
  EXPECT_EQ(error_of(HoldTopic{"g", uuid(9), 5}), Error::kUnknownTopic);
  EXPECT_EQ(apply(HoldTopic{"g", uuid(1), 5}).changes, (std::vector<Change>{TopicHeld{uuid(1), "g"}}));
  apply(CreatePartitions{uuid(1), 2, {nodes({1})}});
  EXPECT_TRUE(apply(HoldTopic{"g", uuid(1), 6}).changes.empty());
  EXPECT_EQ(cluster.subscriptions_of(uuid(1)), (GroupSubscriptions{{"g", {2, 5}}}));
  apply(HoldTopic{"g", uuid(2), 7});
  apply(HoldTopic{"h", uuid(2), 8});
  expect_snapshot(7);

  apply(ReleaseTopics{"g", {uuid(1)}});
  EXPECT_TRUE(cluster.subscriptions_of(uuid(1)).empty());
  EXPECT_TRUE(cluster.holds_any_topic("g"));
  apply(ReleaseTopics{"g", {}});
  EXPECT_EQ(cluster.subscriptions_of(uuid(2)), (GroupSubscriptions{{"h", {1, 8}}}));
  apply(DeleteTopic{uuid(2)});
  EXPECT_FALSE(cluster.holds_any_topic("h"));
  expect_snapshot(5);
}

TEST_F(TopicHoldsTest, TheSettingsOfTheGroupThatWasDeletedFirstMakeRoom) {
  for (std::size_t i = 0; i < limits::kGroupsWithConfigsMax; ++i) configure(std::to_string(i));
  EXPECT_EQ(configure("new"), Error::kLimit);
  for (const char* group : {"3", "4", "7", "5"}) apply(ReleaseTopics{group, {}});
  apply(ReleaseTopics{"6", {uuid(1)}});
  EXPECT_TRUE(is_configured("7")) << "a group that is made again finds its settings";
  apply(HoldTopic{"3", uuid(1), 0});
  configure("4");
  expect_snapshot(7);

  EXPECT_EQ(configure("new"), Error::kNone);
  EXPECT_FALSE(is_configured("7"));
  EXPECT_TRUE(is_configured("5"));
  EXPECT_EQ(configure("newer"), Error::kNone);
  EXPECT_EQ(configure("newest"), Error::kLimit);
  for (const char* group : {"3", "4", "6"}) EXPECT_TRUE(is_configured(group)) << group;
}

}  // namespace
}  // namespace kontiki::metadata
