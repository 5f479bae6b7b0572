// Share groups in a cluster: records go to one member at a time, whatever becomes of members and leaders.

#include "broker/api/coordinators.h"
#include "broker/replicas/partition_host.h"
#include "kafka/messages/alter_share_group_offsets.h"
#include "kafka/messages/api_versions.h"
#include "kafka/messages/delete_groups.h"
#include "kafka/messages/describe_share_group_offsets.h"
#include "kafka/messages/find_coordinator.h"
#include "kafka/messages/incremental_alter_configs.h"
#include "kafka/messages/list_groups.h"
#include "kafka/messages/share_acknowledge.h"
#include "kafka/messages/share_fetch.h"
#include "kafka/messages/share_group_describe.h"
#include "kafka/messages/share_group_heartbeat.h"
#include "world.h"

#include <gmock/gmock.h>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using testing::ElementsAre;
using testing::IsEmpty;

constexpr std::int16_t kVersion = 2;

// A member that reads partition 0 of "t", by one connection.
class Member {
 public:
  Member(World& world, std::size_t broker, std::string id)
      : id_(std::move(id)),
        topic_(world.broker(broker).shard(0).cluster().topic("t")->id),
        client_(world.client(broker)) {}

  kafka::ShareFetchRequest fetch(std::int32_t records_max = 500, std::int32_t max_wait_ms = 0) {
    kafka::ShareFetchRequest request;
    request.group_id = "g";
    request.member_id = id_;
    request.share_session_epoch = epoch_++;
    request.max_wait_ms = max_wait_ms;
    request.max_bytes = 1 << 20;
    request.max_records = records_max;
    if (request.share_session_epoch == 0) request.topics.push_back({topic_, {{0, {}}}});
    return request;
  }
  // Accepts (1), releases (2) or rejects (3) in the next request.
  kafka::ShareFetchRequest fetch_and(std::int8_t type, std::int64_t first, std::int64_t last) {
    auto request = fetch();
    request.topics.push_back({topic_, {{0, {{first, last, {type}}}}}});
    return request;
  }
  ErrorCode acknowledge(std::int8_t type, std::int64_t first, std::int64_t last) {
    kafka::ShareAcknowledgeRequest request;
    request.group_id = "g";
    request.member_id = id_;
    request.share_session_epoch = epoch_++;
    request.topics.push_back({topic_, {{0, {{first, last, {type}}}}}});
    const auto response = client_.call(request, kVersion);
    if (response.error_code != ErrorCode::kNone) return response.error_code;
    return response.responses.at(0).partitions.at(0).error_code;
  }
  // The offsets that it got, with their counts.
  std::vector<std::pair<std::int64_t, int>> get(const kafka::ShareFetchRequest& request) {
    return offsets_of(client_.call(request, kVersion));
  }
  static std::vector<std::pair<std::int64_t, int>> offsets_of(const kafka::ShareFetchResponse& response) {
    EXPECT_EQ(response.error_code, ErrorCode::kNone);
    std::vector<std::pair<std::int64_t, int>> got;
    for (const auto& topic : response.responses)
      for (const auto& partition : topic.partitions) {
        EXPECT_EQ(partition.error_code, ErrorCode::kNone);
        for (const auto& acquired : partition.acquired_records)
          for (std::int64_t at = acquired.first_offset; at <= acquired.last_offset; ++at)
            got.emplace_back(at, acquired.delivery_count);
      }
    return got;
  }
  TestClient& client() { return client_; }
  void restart_session() { epoch_ = 0; }

 private:
  const std::string id_;
  const Uuid topic_;
  std::int32_t epoch_ = 0;
  TestClient client_;
};

std::vector<std::pair<std::int64_t, int>> range(std::int64_t first, std::int64_t last, int count = 1) {
  std::vector<std::pair<std::int64_t, int>> all;
  for (; first <= last; ++first) all.emplace_back(first, count);
  return all;
}

class ShareGroupsTest : public testing::Test {
 protected:
  explicit ShareGroupsTest(World::Options options = {.nodes = 3, .shards = 2, .seed = 1}) : world(options) {
    world.create_topic("t", 1, options.nodes);
    EXPECT_TRUE(world.wait([&] {
      for (std::size_t i = 0; i < world.size(); ++i)
        if (world.broker(i).shard(0).cluster().level() < metadata::kLevelOfShareGroups) return false;
      return true;
    }));
    set("share.auto.offset.reset", "earliest");
    set("share.record.lock.duration.ms", "5000");
  }

  void set(const std::string& name, const std::string& value) {
    kafka::IncrementalAlterConfigsRequest request;
    request.resources.push_back({32, "g", {{name, 0, value}}});
    const auto response = world.client(0).call(request, 1);
    EXPECT_EQ(response.responses.at(0).error_code, ErrorCode::kNone)
        << response.responses.at(0).error_message.value_or("");
    // All brokers apply it within a moment.
    world.sim().run_for(kSecond);
  }
  void produce(int records) {
    std::vector<std::string> values(static_cast<std::size_t>(records), "v");
    const auto response = world.client(leader()).call(produce_of("t", 0, batch_of(values)), 9);
    EXPECT_EQ(only(response).error_code, ErrorCode::kNone);
  }
  std::size_t leader() {
    EXPECT_TRUE(world.wait_leader("t", 0));
    return *world.leader("t", 0);
  }
  Member member(const std::string& id) { return Member(world, leader(), id); }

  World world;
};

TEST_F(ShareGroupsTest, EachRecordGoesToOneMemberAndIsDoneWhenItIsAccepted) {
  produce(10);
  produce(10);
  Member a = member("a"), b = member("b");
  EXPECT_EQ(a.get(a.fetch(12)), range(0, 11));
  EXPECT_EQ(b.get(b.fetch()), range(12, 19));
  EXPECT_THAT(a.get(a.fetch_and(1, 0, 11)), IsEmpty());
  EXPECT_EQ(b.acknowledge(2, 12, 13), ErrorCode::kNone);
  EXPECT_EQ(a.get(a.fetch()), range(12, 13, 2));
  EXPECT_EQ(b.acknowledge(1, 12, 13), ErrorCode::kInvalidRecordState);
}

TEST_F(ShareGroupsTest, AFetchWaitsForWhatIsProducedOrReleased) {
  Member a = member("a"), b = member("b");
  const auto first = a.client().send(a.fetch(500, 20'000), kVersion);
  world.sim().run_for(kSecond);
  EXPECT_EQ(a.client().answers(), 0u);
  produce(3);
  EXPECT_EQ(Member::offsets_of(a.client().receive<kafka::ShareFetchRequest>(first, kVersion)), range(0, 2));
  const auto second = b.client().send(b.fetch(500, 20'000), kVersion);
  world.sim().run_for(kSecond);
  EXPECT_EQ(a.acknowledge(2, 1, 1), ErrorCode::kNone);
  EXPECT_EQ(Member::offsets_of(b.client().receive<kafka::ShareFetchRequest>(second, kVersion)),
            range(1, 1, 2));
}

TEST_F(ShareGroupsTest, WhatAMemberHoldsIsGivenToOthersWhenItsConnectionOrItsLockEnds) {
  produce(4);
  Member a = member("a"), b = member("b");
  EXPECT_EQ(a.get(a.fetch(2)), range(0, 1));
  EXPECT_EQ(b.get(b.fetch(2)), range(2, 3));
  a.client().close();
  Member c = member("c");
  EXPECT_EQ(c.get(c.fetch(500, 2'000)), range(0, 1, 2));
  EXPECT_THAT(c.get(c.fetch_and(1, 0, 1)), IsEmpty());
  EXPECT_EQ(c.get(c.fetch(500, 10'000)), range(2, 3, 2)) << "after 5 s";
}

TEST_F(ShareGroupsTest, CountsAndLocksSurviveTheLeader) {
  produce(6);
  Member a = member("a");
  EXPECT_EQ(a.get(a.fetch(4)), range(0, 3));
  EXPECT_EQ(a.acknowledge(1, 0, 0), ErrorCode::kNone);
  EXPECT_EQ(a.acknowledge(2, 1, 1), ErrorCode::kNone);
  const std::size_t old = leader();
  world.crash(old);
  ASSERT_TRUE(world.wait([&] { return world.leader("t", 0).has_value() && *world.leader("t", 0) != old; }));
  Member b = member("b");
  const auto got = b.get(b.fetch());
  EXPECT_THAT(got, ElementsAre(std::pair(1, 2), std::pair(4, 1), std::pair(5, 1)));
  EXPECT_EQ(b.get(b.fetch(500, 10'000)), range(2, 3, 2)) << "once their locks have ended";
}

TEST_F(ShareGroupsTest, NobodyGetsARecordBeforeAMajorityKnows) {
  produce(1);
  const std::size_t cut_off = leader();
  Member a = member("a");
  world.cut_off(cut_off);
  const auto asked = a.client().send(a.fetch(), kVersion);
  world.sim().run_for(kSecond / 10);
  EXPECT_EQ(a.client().answers(), 0u);
  ASSERT_TRUE(
      world.wait([&] { return world.leader("t", 0).has_value() && *world.leader("t", 0) != cut_off; }));
  Member c = member("c");
  EXPECT_EQ(c.get(c.fetch()), range(0, 0));
  const auto answer = a.client().receive<kafka::ShareFetchRequest>(asked, kVersion);
  EXPECT_EQ(answer.responses.at(0).partitions.at(0).error_code, ErrorCode::kNotLeaderOrFollower);
  EXPECT_THAT(answer.responses[0].partitions[0].acquired_records, IsEmpty());
}

TEST_F(ShareGroupsTest, LateWordsReachTheNextLeader) {
  produce(4);
  Member a = member("a");
  EXPECT_EQ(a.get(a.fetch()), range(0, 3));
  const std::size_t old = leader(), next = (old + 1) % world.size();
  world.host(old, "t", 0)->replica()->transfer_leader(World::node_id(next));
  ASSERT_TRUE(world.wait([&] { return world.leader("t", 0) == next; }));
  world.sim().run_for(kSecond);
  EXPECT_EQ(a.acknowledge(1, 0, 2), ErrorCode::kNone);
  EXPECT_EQ(world.host(next, "t", 0)->partition().share_groups().find("g")->start(), Offset(3));
  EXPECT_EQ(a.acknowledge(1, 0, 3), ErrorCode::kNone);
  EXPECT_EQ(a.acknowledge(1, 9, 9), ErrorCode::kInvalidRequest);
}

TEST_F(ShareGroupsTest, AHandOverThatFailsDoesNotStopTheGroup) {
  set("share.record.lock.duration.ms", "600000");
  produce(2);
  Member a = member("a"), b = member("b");
  EXPECT_EQ(a.get(a.fetch(1)), range(0, 0));
  const std::size_t old = leader();
  world.cut_off(other_than(old));
  ASSERT_TRUE(world.host(old, "t", 0)->replica()->transfer_leader(World::node_id(other_than(old))));
  EXPECT_EQ(b.client().call(b.fetch(), kVersion).responses.at(0).partitions.at(0).error_code,
            ErrorCode::kNotLeaderOrFollower);
  world.sim().run_for(10 * kSecond);
  ASSERT_EQ(leader(), old);
  EXPECT_EQ(b.get(b.fetch()), range(1, 1));
}

TEST_F(ShareGroupsTest, ARequestMayAcknowledgeAndForgetAPartition) {
  produce(2);
  Member a = member("a");
  EXPECT_EQ(a.get(a.fetch(1)), range(0, 0));
  auto request = a.fetch_and(1, 0, 0);
  request.forgotten_topics_data.push_back({request.topics[0].topic_id, {0}});
  EXPECT_THAT(a.get(request), IsEmpty());
  EXPECT_EQ(world.host(leader(), "t", 0)->partition().share_groups().find("g")->start(), Offset(1));
}

TEST_F(ShareGroupsTest, SessionsAreCounted) {
  produce(1);
  Member a = member("a");
  auto request = a.fetch();
  request.share_session_epoch = 7;
  EXPECT_EQ(a.client().call(request, kVersion).error_code, ErrorCode::kShareSessionNotFound);
  a.restart_session();
  EXPECT_EQ(a.get(a.fetch()), range(0, 0));
  request = a.fetch();
  request.share_session_epoch = 5;
  EXPECT_EQ(a.client().call(request, kVersion).error_code, ErrorCode::kInvalidShareSessionEpoch);
  request.share_session_epoch = -1;  // gives back what it has
  EXPECT_EQ(a.client().call(request, kVersion).error_code, ErrorCode::kNone);
  Member b = member("b");
  EXPECT_EQ(b.get(b.fetch(1, 1'000)), range(0, 0, 2));
}

TEST_F(ShareGroupsTest, MembersAreAssignedPartitionsAndTheGroupIsShownResetAndDeleted) {
  produce(5);
  std::size_t coordinator = 0;
  kafka::ShareGroupHeartbeatRequest join;
  join.group_id = "g";
  join.member_id = "a";
  join.subscribed_topic_names = {"t"};
  kafka::ShareGroupHeartbeatResponse joined;
  ASSERT_TRUE(world.wait([&] {
    kafka::FindCoordinatorRequest find;
    find.coordinator_keys = {"g"};
    const auto found = world.client(0).call(find, 4);
    for (std::size_t i = 0; i < world.size(); ++i)
      if (World::node_id(i).value == found.coordinators.at(0).node_id) coordinator = i;
    joined = world.client(coordinator).call(join, 1);
    return joined.error_code == ErrorCode::kNone;
  }));
  ASSERT_TRUE(joined.assignment);
  EXPECT_THAT(joined.assignment->topic_partitions.at(0).partitions, ElementsAre(0));
  Member a = member("a");
  EXPECT_EQ(a.get(a.fetch(3)), range(0, 2));
  EXPECT_EQ(a.acknowledge(1, 0, 1), ErrorCode::kNone);

  TestClient client = world.client(coordinator);
  kafka::ShareGroupDescribeRequest describe;
  describe.group_ids = {"g"};
  const auto described = client.call(describe, 1).groups.at(0);
  EXPECT_EQ(described.group_state, "Stable");
  EXPECT_EQ(described.members.size(), 1u);
  kafka::DescribeShareGroupOffsetsRequest ask;
  ask.groups.push_back({"g", std::nullopt});
  auto offsets = client.call(ask, 1).groups.at(0);
  ASSERT_EQ(offsets.topics.size(), 1u);
  EXPECT_EQ(offsets.topics[0].partitions.at(0).start_offset, 2);
  EXPECT_EQ(offsets.topics[0].partitions.at(0).lag, 3);
  kafka::ListGroupsRequest list;
  list.types_filter = {"share"};
  EXPECT_EQ(client.call(list, 5).groups.at(0).group_id, "g");

  kafka::AlterShareGroupOffsetsRequest alter;
  alter.group_id = "g";
  alter.topics.push_back({"t", {{0, 4}}});
  EXPECT_EQ(client.call(alter, 0).error_code, ErrorCode::kNonEmptyGroup);
  join.member_epoch = -1;
  EXPECT_EQ(client.call(join, 1).error_code, ErrorCode::kNone);
  EXPECT_EQ(client.call(alter, 0).responses.at(0).partitions.at(0).error_code, ErrorCode::kNone);
  Member b = member("b");
  EXPECT_EQ(b.get(b.fetch()), range(4, 4));

  kafka::DeleteGroupsRequest remove;
  remove.groups_names = {"g"};
  EXPECT_EQ(client.call(remove, 2).results.at(0).error_code, ErrorCode::kNone);
  EXPECT_EQ(world.host(leader(), "t", 0)->partition().share_groups().find("g"), nullptr);
}

class UpgradeTest : public testing::Test {};

TEST_F(UpgradeTest, ShareGroupsWaitForTheLastBrokerThatDoesNotKnowThem) {
  World world({.nodes = 3, .seed = 1, .old_brokers = 1});
  world.create_topic("t", 1, 3);
  world.sim().run_for(10 * kSecond);
  const auto offers = [&] {
    kafka::ApiVersionsRequest request;
    request.client_software_name = request.client_software_version = "test";
    const auto response = world.client(0).call(request, 3);
    return std::ranges::any_of(response.api_keys, [](const auto& api) { return api.api_key == 78; });
  };
  EXPECT_EQ(world.broker(0).shard(0).cluster().level(), 0u);
  EXPECT_FALSE(offers());
  world.crash(0);
  world.start(0);  // as the newer release
  EXPECT_TRUE(world.wait([&] { return world.broker(0).shard(0).cluster().level() == metadata::kLevelMax; }));
  EXPECT_TRUE(offers());
}

}  // namespace
}  // namespace kontiki::broker
