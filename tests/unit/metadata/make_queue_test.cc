// MakeQueue applies all of its parts, or none.
#include "builder.h"
#include "metadata/replay_levels.h"
#include "metadata/settings/group_configs.h"

#include <gtest/gtest.h>

namespace kontiki::metadata {
namespace {

TEST(MakeQueue, AllPartsApplyOrNone) {
  Built built;
  built.register_nodes({1});
  const MakeQueue command{
      .created = {{"q", uuid(1), {{"a", "b"}}, {nodes({1})}}, {"dlq.q", uuid(2), {}, {nodes({1})}}},
      .changed = {{uuid(3), {{"c", "d"}}, {}}},
      .holds = {{"q", uuid(1)}}};
  EXPECT_EQ(decode(encode({uuid(9), command}).bytes()), (Command{uuid(9), command}));
  EXPECT_EQ(built.error_of(command), Error::kInvalidRequest);
  built.apply(RaiseLevel{kLevelOfQueues});
  EXPECT_EQ(built.error_of(command), Error::kUnknownTopic);
  built.apply(CreateTopic{"old", uuid(3), {}, {nodes({1})}});
  MakeQueue twice = command;
  twice.created[0].name = "dlq_q";
  EXPECT_EQ(built.error_of(twice), Error::kInvalidRequest);
  EXPECT_EQ(built.cluster.topics().size(), 1u);

  EXPECT_EQ(built.apply(command).outcome.topic_id, uuid(1));
  EXPECT_EQ(built.cluster.topics().size(), 3u);
  EXPECT_EQ(built.cluster.topic("old")->configs, (Configs{{"c", "d"}}));
  EXPECT_EQ(built.cluster.subscriptions_of(uuid(1)), (GroupSubscriptions{{"q", {}}}));
  Cluster restored;
  ASSERT_TRUE(restored.restore(built.cluster.snapshot().bytes()));
  EXPECT_TRUE(restored == built.cluster);
}

TEST(GroupBackoff, TheDefaultOfTheLongestWaitDoesNotCutALongerFirstOne) {
  Configs configs{{"share.release.backoff.mode", "fixed"}, {"share.release.backoff.ms", "600000"}};
  EXPECT_EQ(group_settings(configs, {}).backoff_max_ms, 600'000);
  configs["share.release.backoff.max.ms"] = "5000";
  EXPECT_EQ(group_settings(configs, {}).backoff_max_ms, 5000);
}

}  // namespace
}  // namespace kontiki::metadata
