// The settings of groups, as a member of a group meets them.
#include "base/log.h"
#include "groups_fixture.h"
#include "kafka/messages/consumer_protocol.h"
#include "kafka/messages/incremental_alter_configs.h"
#include "kafka/messages/share_group_heartbeat.h"

namespace kontiki::broker {
namespace {

class GroupSettingsTest : public GroupsTest {
 protected:
  GroupSettingsTest() : GroupsTest({.nodes = 1}) { world.sim().run_for(5'000'000); }

  // Of group "g" or of all brokers. Returns the message of the refusal.
  std::string set(const std::string& name, const std::string& value) {
    const bool of_brokers = name.starts_with("group.");
    kafka::IncrementalAlterConfigsRequest request;
    request.resources.push_back(
        {static_cast<std::int8_t>(of_brokers ? 4 : 32), of_brokers ? "" : "g", {{name, 0, value}}});
    const auto response = world.client(world.size() - 1).call(request, 1);
    world.sim().run_for(100'000);
    return response.responses.at(0).error_message.value_or("");
  }

  kafka::ConsumerGroupHeartbeatResponse consume() {
    TestClient client = world.client(coordinator("g"));
    return consume(client);
  }
  static kafka::ConsumerGroupHeartbeatResponse consume(TestClient& client) {
    kafka::ConsumerGroupHeartbeatRequest request;
    request.group_id = "g";
    request.member_id = "m";
    request.rebalance_timeout_ms = 10'000;
    request.subscribed_topic_names = {"t"};
    request.topic_partitions.emplace();
    return client.call(request, 1);
  }
  ErrorCode join_classic() {
    kafka::ConsumerProtocolSubscription subscription;
    subscription.topics = {"t"};
    kafka::JoinGroupRequest request = join_of("g", "");
    request.protocols.at(0).metadata = kafka::encode_embedded(subscription, 3);
    return world.client(coordinator("g")).call(request, 3).error_code;
  }
  std::vector<int> member_types() {
    kafka::ConsumerGroupDescribeRequest request;
    request.group_ids = {"g"};
    const auto response = world.client(coordinator("g")).call(request, 1);
    std::vector<int> types;
    for (const auto& member : response.groups.at(0).members) types.push_back(member.member_type);
    return types;
  }
};

TEST_F(GroupSettingsTest, AGroupsOwnSessionComesBeforeTheBrokersWithinTheirBounds) {
  EXPECT_EQ(consume().heartbeat_interval_ms, 5'000);
  EXPECT_EQ(set("group.consumer.heartbeat.interval.ms", "700"), "");
  EXPECT_EQ(consume().heartbeat_interval_ms, 700);
  EXPECT_EQ(set("consumer.heartbeat.interval.ms", "9000"), "");
  EXPECT_EQ(consume().heartbeat_interval_ms, 9'000);
  EXPECT_EQ(set("group.consumer.max.heartbeat.interval.ms", "8000"), "");
  EXPECT_EQ(consume().heartbeat_interval_ms, 8'000);
  EXPECT_THAT(set("consumer.session.timeout.ms", "3000"),
              testing::HasSubstr("between 6000 and 60000, not 3000. The brokers' "
                                 "group.consumer.min.session.timeout.ms"));
  EXPECT_EQ(set("group.consumer.min.session.timeout.ms", "3000"), "");
  EXPECT_THAT(set("share.session.timeout.ms", "3000"), testing::HasSubstr("group.share.min.session"));
  EXPECT_EQ(set("consumer.session.timeout.ms", "3000"), "");
  EXPECT_EQ(consume().heartbeat_interval_ms, 1'000) << "a third of the session";
  world.sim().run_for(2'500'000);
  EXPECT_EQ(member_types().size(), 1u);
  world.sim().run_for(1'000'000);
  EXPECT_EQ(member_types().size(), 0u);
}

TEST_F(GroupSettingsTest, AShareGroupIsAsLargeAsTheSettingSays) {
  const auto join = [&](const std::string& member) {
    kafka::ShareGroupHeartbeatRequest request;
    request.group_id = "g";
    request.member_id = member;
    request.subscribed_topic_names = {"t"};
    return world.client(coordinator("g")).call(request, 1).error_code;
  };
  EXPECT_EQ(set("group.share.max.size", "1"), "");
  EXPECT_EQ(join("a"), ErrorCode::kNone);
  EXPECT_EQ(join("b"), ErrorCode::kGroupMaxSizeReached);
  EXPECT_EQ(set("group.share.max.size", "2"), "");
  EXPECT_EQ(join("b"), ErrorCode::kNone);
}

TEST_F(GroupSettingsTest, ThePolicyChangesWhileTheBrokerRuns) {
  ASSERT_EQ(join_classic(), ErrorCode::kNone);
  for (const char* policy : {"disabled", "downgrade"}) {
    EXPECT_EQ(set("group.consumer.migration.policy", policy), "");
    const auto refused = consume();
    EXPECT_EQ(refused.error_code, ErrorCode::kGroupIdNotFound);
    EXPECT_THAT(refused.error_message.value_or(""), testing::HasSubstr("group.consumer.migration.policy"));
  }
  EXPECT_EQ(set("group.consumer.migration.policy", "upgrade"), "");
  EXPECT_EQ(consume().error_code, ErrorCode::kNone);
  EXPECT_THAT(member_types(), testing::UnorderedElementsAre(0, 1));
}

class PolicyLogTest : public GroupSettingsTest {
 protected:
  PolicyLogTest() {
    EXPECT_EQ(set("group.consumer.migration.policy", "disabled"), "");
    lines.clear();
    set_log_sink(
        [](LogLevel, std::string_view line) {
          if (line.contains("group.consumer.migration.policy")) lines.emplace_back(line);
        },
        LogLevel::kWarning);
  }
  ~PolicyLogTest() override { set_log_sink(nullptr, LogLevel::kError); }

  static inline std::vector<std::string> lines;
};

TEST_F(PolicyLogTest, RefusedConsumersAreLoggedLessAndLess) {
  ASSERT_EQ(join_classic(), ErrorCode::kNone);
  TestClient client = world.client(coordinator("g"));
  for (int i = 0; i < 100; ++i) ASSERT_EQ(consume(client).error_code, ErrorCode::kGroupIdNotFound);
  EXPECT_THAT(lines, testing::Each(testing::HasSubstr(R"(group.protocol=consumer in the group "g")")));
  EXPECT_EQ(lines.size(), 33u);
}

TEST_F(PolicyLogTest, ARefusedClassicMemberIsLogged) {
  ASSERT_EQ(consume().error_code, ErrorCode::kNone);
  EXPECT_EQ(join_classic(), ErrorCode::kInconsistentGroupProtocol);
  EXPECT_THAT(lines, testing::ElementsAre(testing::HasSubstr(R"(classic member in the group "g")")));
}

}  // namespace
}  // namespace kontiki::broker
