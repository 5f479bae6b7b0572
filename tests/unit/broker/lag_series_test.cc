// The groups in use get the series of lags, and a group that nobody has used for a week gets none.

#include "broker/usage_report.h"
#include "unit/broker/groups_fixture.h"

namespace kontiki::broker {
namespace {

class LagSeries : public GroupsTest {
 protected:
  LagSeries() : GroupsTest({.nodes = 1, .shards = 2}) {}

  void commit_once(const std::string& name, const Joined& member = {"", -1}) {
    kafka::OffsetCommitRequest request;
    request.group_id = name;
    request.member_id = member.member;
    request.generation_id_or_member_epoch = member.generation;
    auto& topic = request.topics.emplace_back();
    topic.name = "t";
    topic.partitions.emplace_back().committed_offset = 0;
    const auto answer = world.client(coordinator(name)).call(request, 8);
    EXPECT_EQ(answer.topics.at(0).partitions.at(0).error_code, ErrorCode::kNone);
  }
  void pass_hours(std::int64_t hours) {
    world.node(0).clock().jump_wall_ms(hours * 3'600'000);
    world.sim().run_for(kSecond);
  }
  std::vector<std::string> shown_groups() {
    std::optional<Usage> found;
    world.node(0).executor(0).post(
        [&] { report_usage(world.broker(0).shard(0), [&](Usage usage) { found = std::move(usage); }); });
    EXPECT_TRUE(world.wait([&] { return found.has_value(); }));
    std::vector<std::string> names;
    for (const GroupLag& lag : found.value().lags) names.push_back(lag.group);
    return names;
  }
};

TEST_F(LagSeries, GoToGroupsWithMembersAndThenToTheLastUsed) {
  ASSERT_TRUE(
      world.submit(0, metadata::SetBrokerConfigs{.set = {{"metrics.groups.max", "2"}}, .remove = {}}));
  commit_once("a-old");
  pass_hours(3);
  commit_once("b-recent");
  TestClient client = world.client(coordinator("z-running"));
  commit_once("z-running", join_alone(client, "z-running"));
  EXPECT_THAT(shown_groups(), testing::ElementsAre("z-running", "b-recent", "(others)"));
}

TEST_F(LagSeries, EndAfterAWeekWithoutUse) {
  commit_once("once");
  pass_hours(6 * 24);
  EXPECT_THAT(shown_groups(), testing::ElementsAre("once"));
  pass_hours(2 * 24);
  EXPECT_THAT(shown_groups(), testing::IsEmpty());
}

}  // namespace
}  // namespace kontiki::broker
