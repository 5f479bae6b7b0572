// Share groups in a cluster: records go to one member at a time, whatever becomes of members and leaders.

#include "broker/api/coordinators.h"
#include "broker/queue/share_host.h"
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
#include "share_fixture.h"

#include <gmock/gmock.h>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using testing::ElementsAre;
using testing::IsEmpty;

TEST_F(ShareGroupsTest, EachRecordGoesToOneMemberAndIsDoneWhenItIsAccepted) {
  produce(10);
  produce(10);
  ShareClient a = member("a"), b = member("b");
  EXPECT_EQ(a.get(a.fetch(12)), delivered(0, 11));
  EXPECT_EQ(b.get(b.fetch()), delivered(12, 19));
  EXPECT_THAT(a.get(a.fetch_and(1, 0, 11)), IsEmpty());
  EXPECT_EQ(b.acknowledge(2, 12, 13), ErrorCode::kNone);
  EXPECT_EQ(a.get(a.fetch()), delivered(12, 13, 2));
  EXPECT_EQ(b.acknowledge(1, 12, 13), ErrorCode::kInvalidRecordState);
}

TEST_F(ShareGroupsTest, AFetchWaitsForWhatIsProducedOrReleased) {
  ShareClient a = member("a"), b = member("b");
  const auto first = a.client().send(a.fetch(500, 20'000), kShareVersion);
  world.sim().run_for(kSecond);
  EXPECT_EQ(a.client().answers(), 0u);
  produce(3);
  EXPECT_EQ(ShareClient::offsets_of(a.client().receive<kafka::ShareFetchRequest>(first, kShareVersion)),
            delivered(0, 2));
  const auto second = b.client().send(b.fetch(500, 20'000), kShareVersion);
  world.sim().run_for(kSecond);
  EXPECT_EQ(a.acknowledge(2, 1, 1), ErrorCode::kNone);
  EXPECT_EQ(ShareClient::offsets_of(b.client().receive<kafka::ShareFetchRequest>(second, kShareVersion)),
            delivered(1, 1, 2));
}

TEST_F(ShareGroupsTest, WhatAMemberHoldsIsGivenToOthersWhenItsConnectionOrItsLockEnds) {
  produce(4);
  ShareClient a = member("a"), b = member("b");
  EXPECT_EQ(a.get(a.fetch(2)), delivered(0, 1));
  EXPECT_EQ(b.get(b.fetch(2)), delivered(2, 3));
  a.client().close();
  ShareClient c = member("c");
  EXPECT_EQ(c.get(c.fetch(500, 2'000)), delivered(0, 1, 2));
  EXPECT_THAT(c.get(c.fetch_and(1, 0, 1)), IsEmpty());
  EXPECT_EQ(c.get(c.fetch(500, 10'000)), delivered(2, 3, 2)) << "after 5 s";
}

TEST_F(ShareGroupsTest, CountsAndLocksSurviveTheLeader) {
  produce(6);
  ShareClient a = member("a");
  EXPECT_EQ(a.get(a.fetch(4)), delivered(0, 3));
  EXPECT_EQ(a.acknowledge(1, 0, 0), ErrorCode::kNone);
  EXPECT_EQ(a.acknowledge(2, 1, 1), ErrorCode::kNone);
  const std::size_t old = leader();
  world.crash(old);
  ASSERT_TRUE(world.wait([&] { return world.leader("t", 0).has_value() && *world.leader("t", 0) != old; }));
  ShareClient b = member("b");
  const auto got = b.get(b.fetch());
  EXPECT_THAT(got, ElementsAre(std::pair(1, 2), std::pair(4, 1), std::pair(5, 1)));
  EXPECT_EQ(b.get(b.fetch(500, 10'000)), delivered(2, 3, 2)) << "once their locks have ended";
}

TEST_F(ShareGroupsTest, NobodyGetsARecordBeforeAMajorityKnows) {
  produce(1);
  const std::size_t cut_off = leader();
  ShareClient a = member("a");
  world.cut_off(cut_off);
  const auto asked = a.client().send(a.fetch(), kShareVersion);
  world.sim().run_for(kSecond / 10);
  EXPECT_EQ(a.client().answers(), 0u);
  ASSERT_TRUE(
      world.wait([&] { return world.leader("t", 0).has_value() && *world.leader("t", 0) != cut_off; }));
  ShareClient c = member("c");
  EXPECT_EQ(c.get(c.fetch()), delivered(0, 0));
  const auto answer = a.client().receive<kafka::ShareFetchRequest>(asked, kShareVersion);
  EXPECT_EQ(answer.responses.at(0).partitions.at(0).error_code, ErrorCode::kNotLeaderOrFollower);
  EXPECT_THAT(answer.responses[0].partitions[0].acquired_records, IsEmpty());
}

TEST_F(ShareGroupsTest, LateWordsReachTheNextLeader) {
  produce(4);
  ShareClient a = member("a");
  EXPECT_EQ(a.get(a.fetch()), delivered(0, 3));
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
  ShareClient a = member("a"), b = member("b");
  EXPECT_EQ(a.get(a.fetch(1)), delivered(0, 0));
  const std::size_t old = leader();
  world.cut_off(other_than(old));
  ASSERT_TRUE(world.host(old, "t", 0)->replica()->transfer_leader(World::node_id(other_than(old))));
  EXPECT_EQ(b.client().call(b.fetch(), kShareVersion).responses.at(0).partitions.at(0).error_code,
            ErrorCode::kNotLeaderOrFollower);
  world.sim().run_for(10 * kSecond);
  ASSERT_EQ(leader(), old);
  EXPECT_EQ(b.get(b.fetch()), delivered(1, 1));
}

TEST_F(ShareGroupsTest, TheBrokersSetDefaultsAndBoundTheLocks) {
  const std::string lock = "share.record.lock.duration.ms", bound = "group.share.max.record.lock.duration.ms";
  ShareClient a = member("a");
  const auto lock_ms = [&] { return a.client().call(a.fetch(), kShareVersion).acquisition_lock_timeout_ms; };
  ASSERT_EQ(alter(kBrokers, "group." + lock, "9000"), ErrorCode::kNone);
  EXPECT_EQ(lock_ms(), 5000) << "the group's own value wins";
  ASSERT_EQ(alter(kGroups, lock, std::nullopt), ErrorCode::kNone);
  EXPECT_EQ(lock_ms(), 9000);

  EXPECT_EQ(alter(kBrokers, bound, "43200001"), ErrorCode::kInvalidConfig);
  ASSERT_EQ(alter(kBrokers, bound, "43200000"), ErrorCode::kNone);
  set(lock, "43200000");
  EXPECT_EQ(lock_ms(), 43'200'000);

  ASSERT_EQ(alter(kBrokers, bound, "2000"), ErrorCode::kNone);
  EXPECT_EQ(alter(kGroups, lock, "2001"), ErrorCode::kInvalidConfig);
  produce(1);
  EXPECT_EQ(a.get(a.fetch()), delivered(0, 0));
  world.sim().run_for(3 * kSecond);
  ShareClient b = member("b");
  EXPECT_EQ(b.get(b.fetch()), delivered(0, 0, 2)) << "the lock ended at the bound";
}

TEST_F(ShareGroupsTest, ARequestMayAcknowledgeAndForgetAPartition) {
  produce(2);
  ShareClient a = member("a");
  EXPECT_EQ(a.get(a.fetch(1)), delivered(0, 0));
  auto request = a.fetch_and(1, 0, 0);
  request.forgotten_topics_data.push_back({request.topics[0].topic_id, {0}});
  EXPECT_THAT(a.get(request), IsEmpty());
  EXPECT_EQ(world.host(leader(), "t", 0)->partition().share_groups().find("g")->start(), Offset(1));
}

TEST_F(ShareGroupsTest, APartitionForgetsASessionThatForgetsItAndTheMemberKeepsItsRecords) {
  produce(1);
  ShareClient a = member("a");
  ShareClient b = member("b");
  const auto first = a.fetch(1);
  EXPECT_EQ(a.get(first), delivered(0, 0));
  auto last = a.fetch();
  last.share_session_epoch = -1;
  last.topics.clear();
  last.forgotten_topics_data.push_back({first.topics[0].topic_id, {0}});
  EXPECT_EQ(a.client().call(last, kShareVersion).error_code, ErrorCode::kNone);
  EXPECT_THAT(b.get(b.fetch(1)), IsEmpty());
  EXPECT_EQ(world.host(leader(), "t", 0)->share_if_any()->members().session_count(), 1u);
}

TEST_F(ShareGroupsTest, SessionsAreCounted) {
  produce(1);
  ShareClient a = member("a");
  auto request = a.fetch();
  request.share_session_epoch = 7;
  EXPECT_EQ(a.client().call(request, kShareVersion).error_code, ErrorCode::kShareSessionNotFound);
  a.restart_session();
  EXPECT_EQ(a.get(a.fetch()), delivered(0, 0));
  request = a.fetch();
  request.share_session_epoch = 5;
  EXPECT_EQ(a.client().call(request, kShareVersion).error_code, ErrorCode::kInvalidShareSessionEpoch);
  request.share_session_epoch = -1;  // gives back what it has
  EXPECT_EQ(a.client().call(request, kShareVersion).error_code, ErrorCode::kNone);
  ShareClient b = member("b");
  EXPECT_EQ(b.get(b.fetch(1, 1'000)), delivered(0, 0, 2));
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
  ShareClient a = member("a");
  EXPECT_EQ(a.get(a.fetch(3)), delivered(0, 2));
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
  ShareClient b = member("b");
  EXPECT_EQ(b.get(b.fetch()), delivered(4, 4));

  kafka::DeleteGroupsRequest remove;
  remove.groups_names = {"g"};
  EXPECT_EQ(client.call(remove, 2).results.at(0).error_code, ErrorCode::kNone);
  EXPECT_EQ(world.host(leader(), "t", 0)->partition().share_groups().find("g"), nullptr);
}

}  // namespace
}  // namespace kontiki::broker
