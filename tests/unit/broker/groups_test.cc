// Consumer groups in a cluster: what clients are told, and that neither a dead coordinator nor one that does
// not know yet that it is none loses a committed offset or tells an old one.

#include "broker/cluster/placement/metadata_members.h"
#include "broker/replicas/replicas.h"
#include "groups_fixture.h"

namespace kontiki::broker {
namespace {

TEST_F(GroupsTest, AMemberJoinsCommitsAndLeaves) {
  TestClient client = world.client(coordinator("g"));
  const Joined joined = join_alone(client, "g");
  EXPECT_EQ(client.call(heartbeat_of("g", joined), 4).error_code, ErrorCode::kNone);
  EXPECT_EQ(error_of(client.call(commit_of("g", 42, joined), 8)), ErrorCode::kNone);
  EXPECT_EQ(error_of(client.call(commit_of("g", 43), 8)), ErrorCode::kUnknownMemberId);
  EXPECT_EQ(committed("g"), 42);

  kafka::DescribeGroupsRequest describe;
  describe.groups = {"g", "nobody"};
  const auto described = client.call(describe, 5);
  EXPECT_EQ(described.groups[0].group_state, "Stable");
  EXPECT_EQ(described.groups[0].members.at(0).client_id, "test");
  EXPECT_EQ(of(described.groups[0].members[0].member_assignment), "all of it");

  kafka::DeleteGroupsRequest remove;
  remove.groups_names = {"g"};
  EXPECT_EQ(client.call(remove, 2).results.at(0).error_code, ErrorCode::kNonEmptyGroup);
  kafka::LeaveGroupRequest leave;
  leave.group_id = "g";
  leave.members.push_back({.member_id = joined.member, .group_instance_id = {}, .reason = {}});
  EXPECT_EQ(client.call(leave, 5).members.at(0).error_code, ErrorCode::kNone);
  EXPECT_EQ(client.call(heartbeat_of("g", joined), 4).error_code, ErrorCode::kUnknownMemberId);
  EXPECT_EQ(client.call(remove, 2).results.at(0).error_code, ErrorCode::kNone);
  EXPECT_EQ(client.call(remove, 2).results.at(0).error_code, ErrorCode::kGroupIdNotFound);
  EXPECT_EQ(committed("g"), -1);
}

TEST_F(GroupsTest, EveryBrokerListsWhatItCoordinatesAndAnswersForNothingElse) {
  std::set<std::string> made;
  for (int i = 0; i < 20; ++i) {
    const std::string name = "g" + std::to_string(i);
    const std::size_t at = coordinator(name);
    EXPECT_EQ(error_of(world.client(at).call(commit_of(name, i), 8)), ErrorCode::kNone);
    EXPECT_EQ(error_of(world.client((at + 1) % 3).call(commit_of(name, i), 8)), ErrorCode::kNotCoordinator);
    EXPECT_EQ(world.client((at + 1) % 3).call(fetch_all(name), 8).groups[0].error_code,
              ErrorCode::kNotCoordinator);
    made.insert(name);
  }
  std::set<std::string> listed;
  for (std::size_t i = 0; i < 3; ++i) {
    const auto response = world.client(i).call(kafka::ListGroupsRequest{}, 5);
    EXPECT_EQ(response.error_code, ErrorCode::kNone);
    EXPECT_FALSE(response.groups.empty()) << "coordinators are spread";
    for (const auto& group : response.groups) {
      EXPECT_EQ(group.group_state, "Empty");
      EXPECT_EQ(group.group_type, "classic");
      EXPECT_TRUE(listed.insert(group.group_id).second) << group.group_id << " is listed twice";
    }
    kafka::ListGroupsRequest stable;
    stable.states_filter = {"stable"};
    EXPECT_TRUE(world.client(i).call(stable, 5).groups.empty());
  }
  EXPECT_EQ(listed, made);
}

// Tools choose by it how they ask for the rest.
TEST_F(GroupsTest, AGroupWhoseConsumersHaveLeftIsStillOneOfConsumers) {
  const std::size_t at = coordinator("g");
  TestClient client = world.client(at);
  const auto type = [&] { return client.call(kafka::ListGroupsRequest{}, 5).groups.at(0).group_type; };
  kafka::ConsumerGroupHeartbeatRequest beat;
  beat.group_id = "g";
  beat.member_id = "m";
  beat.rebalance_timeout_ms = 10'000;
  beat.subscribed_topic_names = {"t"};
  beat.topic_partitions.emplace();
  ASSERT_EQ(client.call(beat, 1).error_code, ErrorCode::kNone);
  EXPECT_EQ(type(), "consumer");
  beat.member_epoch = -1;
  ASSERT_EQ(client.call(beat, 1).error_code, ErrorCode::kNone);
  EXPECT_EQ(type(), "consumer");
  kafka::ConsumerGroupDescribeRequest describe;
  describe.group_ids = {"g"};
  const auto described = client.call(describe, 1).groups.at(0);
  EXPECT_EQ(described.error_code, ErrorCode::kNone);
  EXPECT_EQ(described.group_state, "Empty");
}

TEST_F(GroupsTest, AStableGroupDoesNotNoticeTheDeathOfItsCoordinator) {
  for (int round = 0; round < 3; ++round) {
    const std::string name = "g" + std::to_string(round);
    const std::size_t first = coordinator(name);
    TestClient before = world.client(first);
    const Joined joined = join_alone(before, name);
    EXPECT_EQ(error_of(before.call(commit_of(name, 7, joined), 8)), ErrorCode::kNone);
    world.crash(first);
    world.sim().run_for(3 * kSecond);
    const std::size_t second = coordinator(name);
    EXPECT_NE(second, first);
    TestClient after = world.client(second);
    EXPECT_EQ(after.call(heartbeat_of(name, joined), 4).error_code, ErrorCode::kNone);
    EXPECT_EQ(committed(name), 7);
    EXPECT_EQ(error_of(after.call(commit_of(name, 8, joined), 8)), ErrorCode::kNone);
    world.start(first);
    ASSERT_TRUE(world.wait_ready());
    EXPECT_EQ(committed(name), 8);
  }
}

TEST_F(GroupsTest, OffsetsSurviveTheLossOfPowerOfAllBrokers) {
  const Joined joined = [&] {
    TestClient client = world.client(coordinator("g"));
    const Joined made = join_alone(client, "g");
    EXPECT_EQ(error_of(client.call(commit_of("g", 123, made), 8)), ErrorCode::kNone);
    return made;
  }();
  for (std::size_t i = 0; i < 3; ++i) world.crash(i);
  for (std::size_t i = 0; i < 3; ++i) world.start(i);
  ASSERT_TRUE(world.wait_ready());
  EXPECT_EQ(committed("g"), 123);
  TestClient client = world.client(coordinator("g"));
  EXPECT_EQ(client.call(heartbeat_of("g", joined), 4).error_code, ErrorCode::kNone);
}

// A machine's clock is often wrong when it starts, and put right a moment later.
TEST_F(GroupsTest, OffsetsOutliveAClockThatWasBehindWhenTheLeadWasTaken) {
  constexpr std::int64_t kEightDaysMs = 8 * 86'400'000ll;  // more than offsets are kept
  for (std::size_t i = 0; i < 3; ++i) world.node(i).clock().jump_wall_ms(-kEightDaysMs);
  const std::size_t first = coordinator("g");
  for (std::size_t i = 0; i < 3; ++i) world.node(i).clock().jump_wall_ms(kEightDaysMs);
  EXPECT_EQ(error_of(world.client(first).call(commit_of("g", 7), 8)), ErrorCode::kNone);
  ASSERT_TRUE(world.stop(first));
  world.sim().run_for(11 * 60 * kSecond);  // the next one has looked for what is to expire
  EXPECT_EQ(committed("g"), 7);
}

// Requests of one connection are served side by side; a client that commits and asks at once wants its
// commit.
TEST_F(OneBrokerGroupsTest, OffsetsAreToldWithTheCommitsThatCameBefore) {
  TestClient client = world.client(coordinator("g"));
  EXPECT_EQ(error_of(client.call(commit_of("g", 1), 8)), ErrorCode::kNone);
  world.node(0).disk().set_sync_delay_us(100'000, 100'000);
  const auto commit = client.send(commit_of("g", 5), 8);
  const auto fetch = client.send(fetch_all("g"), 8);
  EXPECT_EQ(error_of(client.receive<kafka::OffsetCommitRequest>(commit, 8)), ErrorCode::kNone);
  const auto fetched = client.receive<kafka::OffsetFetchRequest>(fetch, 8);
  EXPECT_EQ(fetched.groups.at(0).topics.at(0).partitions.at(0).committed_offset, 5);
}

// It would have expired as soon as the clock is right.
TEST_F(GroupsTest, AnOffsetThatIsCommittedWhileTheClockIsBehindStays) {
  constexpr std::int64_t kMonthMs = 30ll * 86'400'000;
  for (int i = 0; i < 35; ++i) {
    EXPECT_EQ(error_of(world.client(coordinator("g")).call(commit_of("g", i), 8)), ErrorCode::kNone);
    world.sim().run_for(20 * kSecond);
  }
  const auto jump = [&](std::int64_t by_ms) {
    for (std::size_t i = 0; i < world.size(); ++i) world.node(i).clock().jump_wall_ms(by_ms);
  };
  for (std::size_t i = 0; i < world.size(); ++i) world.crash(i);
  jump(-kMonthMs);
  for (std::size_t i = 0; i < world.size(); ++i) world.start(i);
  ASSERT_TRUE(world.wait_ready());
  EXPECT_EQ(error_of(world.client(coordinator("g")).call(commit_of("g", 99), 8)), ErrorCode::kNone);
  jump(kMonthMs);
  world.sim().run_for(2'000 * kSecond);
  EXPECT_EQ(committed("g"), 99);
}

// Who leads without knowing that it was replaced must not tell what is committed: it may be old.
TEST_F(GroupsTest, ACoordinatorThatIsCutOffTellsNoOffsets) {
  const std::size_t old = coordinator("g");
  TestClient client = world.client(old);
  EXPECT_EQ(error_of(client.call(commit_of("g", 1), 8)), ErrorCode::kNone);
  world.cut_off(old);
  const auto id = client.send(fetch_all("g"), 8);
  const auto response = client.receive<kafka::OffsetFetchRequest>(id, 8);
  EXPECT_EQ(response.groups[0].error_code, ErrorCode::kNotCoordinator);
}

// Its client would end. The static member may have come back elsewhere under another id.
TEST_F(GroupsTest, ACoordinatorThatIsCutOffFencesNobody) {
  const std::size_t old = coordinator("g");
  TestClient client = world.client(old);
  kafka::JoinGroupRequest request = join_of("g", "");
  request.group_instance_id = "static";
  EXPECT_EQ(client.call(request, 9).error_code, ErrorCode::kNone);
  kafka::HeartbeatRequest heartbeat;
  heartbeat.group_id = "g";
  heartbeat.member_id = "of another process";
  heartbeat.group_instance_id = "static";
  EXPECT_EQ(client.call(heartbeat, 4).error_code, ErrorCode::kFencedInstanceId);
  world.cut_off(old);
  EXPECT_EQ(client.call(heartbeat, 4).error_code, ErrorCode::kNotCoordinator);
}

// Others may know the coordinator, and a client would go on asking the one that it asked last.
TEST_F(GroupsTest, ABrokerThatIsCutOffSendsAwayWhoLooksForACoordinator) {
  const std::size_t lonely = coordinator("g");
  kafka::FindCoordinatorRequest request;
  request.coordinator_keys = {"g"};
  TestClient client = world.client(lonely);
  EXPECT_EQ(client.call(request, 4).coordinators.at(0).node_id, World::node_id(lonely).value);
  world.sim().network().isolate(World::name(lonely));
  world.sim().network().heal(World::name(lonely), "client");
  world.sim().run_for(5 * kSecond);
  client.send(request, 4);
  EXPECT_TRUE(client.wait_closed());
  EXPECT_EQ(client.answers(), 0u);
}

TEST_F(GroupsTest, TheOffsetsOfADeletedTopicGoWithIt) {
  const std::size_t at = coordinator("g");
  EXPECT_EQ(error_of(world.client(at).call(commit_of("g", 5), 8)), ErrorCode::kNone);
  const TopicId id = world.broker(at).shard(0).cluster().topic("t")->id;
  ASSERT_TRUE(world.submit(0, metadata::DeleteTopic{id}).has_value());
  EXPECT_TRUE(world.wait([&] { return committed("g") == -1; }));
  kafka::OffsetCommitRequest late = commit_of("g", 6);
  EXPECT_EQ(error_of(world.client(at).call(late, 8)), ErrorCode::kUnknownTopicOrPartition);
}

// A broker that was behind gets a snapshot of the metadata, which names no topic that is gone.
TEST_F(OneShardGroupsTest, TheOffsetsOfATopicThatASnapshotLacksGoWithIt) {
  const std::size_t at = coordinator("g");
  EXPECT_EQ(error_of(world.client(at).call(commit_of("g", 5), 8)), ErrorCode::kNone);
  world.sim().run_for(5 * kSecond);  // the new coordinator has compared its topics with the metadata
  ShardBroker& shard = world.broker(at).shard(0);
  const TopicId id = shard.cluster().topic("t")->id;
  bool is_deleted = false;
  shard.submit(metadata::DeleteTopic{id}, 20 * kSecond, [&](const SubmitResult&) { is_deleted = true; });
  // What follows from the deletion does so in a task of its own: the snapshot comes before.
  ASSERT_TRUE(world.wait([&] { return shard.cluster().topic(id) == nullptr; }));
  shard.restore_metadata(metadata::Cluster(shard.cluster()));
  EXPECT_TRUE(world.wait([&] { return is_deleted && committed("g") == -1; }));
}

TEST_F(GroupsTest, ATopicNeverHasTheOffsetsOfItsPredecessor) {
  // One whose coordinator does not lead the metadata: the topic is made anew before there is another.
  std::string group = "g";
  const NodeId metadata_leader = world.broker(0).shard(0).quorum().leader;
  while (World::node_id(coordinator(group)) == metadata_leader) group += "g";
  const std::size_t first = coordinator(group);
  EXPECT_EQ(error_of(world.client(first).call(commit_of(group, 5), 8)), ErrorCode::kNone);
  const std::size_t other = (first + 1) % 3;
  const TopicId id = world.broker(other).shard(0).cluster().topic("t")->id;
  world.crash(first);  // nobody coordinates while the topic goes
  ASSERT_TRUE(world.submit(other, metadata::DeleteTopic{id}).has_value());
  metadata::CreateTopic successor{
      .name = "t", .id = Uuid::random(world.sim().prng()), .configs = {}, .partitions = {}};
  successor.partitions.resize(2);
  for (auto& replicas : successor.partitions)
    replicas = {World::node_id(0), World::node_id(1), World::node_id(2)};
  ASSERT_TRUE(world.submit(other, successor).has_value());
  EXPECT_EQ(committed(group), -1);
}

TEST_F(GroupsTest, OlderVersionsAreAnsweredInTheirOwnWay) {
  const std::size_t at = coordinator("g");
  TestClient client = world.client(at);
  EXPECT_EQ(error_of(client.call(commit_of("g", 9), 2)), ErrorCode::kNone);
  kafka::OffsetFetchRequest fetch;
  fetch.group_id = "g";
  fetch.topics = {{.name = "t", .partition_indexes = {0, 1}}};
  const auto fetched = client.call(fetch, 1);
  EXPECT_EQ(fetched.topics.at(0).partitions.at(0).committed_offset, -1);
  EXPECT_EQ(fetched.topics[0].partitions.at(1).committed_offset, 9);
  TestClient other = world.client((at + 1) % 3);
  EXPECT_EQ(other.call(fetch, 1).topics[0].partitions[1].error_code, ErrorCode::kNotCoordinator);
  EXPECT_EQ(other.call(fetch, 5).error_code, ErrorCode::kNotCoordinator);
  kafka::FindCoordinatorRequest find;
  find.key = "g";
  EXPECT_EQ(client.call(find, 1).node_id, World::node_id(at).value);
  find.key_type = 2;
  EXPECT_EQ(client.call(find, 1).error_code, ErrorCode::kInvalidRequest);
  // Without a member id first, and with one answer for the one member that leaves.
  const auto joined = client.call(join_of("old", ""), 3);
  if (joined.error_code == ErrorCode::kNone) {
    kafka::LeaveGroupRequest leave;
    leave.group_id = "old";
    leave.member_id = joined.member_id;
    EXPECT_EQ(client.call(leave, 1).error_code, ErrorCode::kNone);
    EXPECT_EQ(client.call(leave, 1).error_code, ErrorCode::kUnknownMemberId);
  } else {
    EXPECT_EQ(joined.error_code, ErrorCode::kNotCoordinator);
  }
}

TEST_F(GroupsTest, WhatIsNamedManyTimesIsAnsweredOnce) {
  const std::size_t at = coordinator("g");
  TestClient client = world.client(at);
  EXPECT_EQ(error_of(client.call(commit_of("g", 9), 8)), ErrorCode::kNone);
  kafka::OffsetFetchRequest fetch;
  fetch.groups.resize(1000);
  for (auto& group : fetch.groups) {
    group.group_id = "g";
    group.topics.emplace();
    for (int i = 0; i < 3; ++i) group.topics->push_back({.name = "t", .partition_indexes = {1, 1, 1}});
  }
  const auto fetched = client.call(fetch, 8);
  ASSERT_EQ(fetched.groups.size(), 1u);
  std::size_t partitions = 0;
  for (const auto& topic : fetched.groups[0].topics) partitions += topic.partitions.size();
  EXPECT_EQ(partitions, 1u);
  kafka::DescribeGroupsRequest describe;
  describe.groups.assign(1000, "g");
  EXPECT_EQ(client.call(describe, 5).groups.size(), 1u);
}

TEST_F(OneShardGroupsTest, ManyGroupsThatAreNotItsOwnAreNoTroubleForABroker) {
  TestClient client = world.client((coordinator("g") + 1) % 3);
  kafka::DescribeGroupsRequest describe;
  describe.groups = with_the_coordinator_of("g", 100'000);
  const auto described = client.call(describe, 5);
  ASSERT_EQ(described.groups.size(), describe.groups.size());
  for (std::size_t i = 0; i < described.groups.size(); ++i) {
    ASSERT_EQ(described.groups[i].group_id, describe.groups[i]);
    ASSERT_EQ(described.groups[i].error_code, ErrorCode::kNotCoordinator);
  }
}

TEST_F(OneShardGroupsTest, ACoordinatorMakesSureOfItsLeadOnceForManyGroups) {
  TestClient client = world.client(coordinator("g"));
  EXPECT_EQ(error_of(client.call(commit_of("g", 9), 8)), ErrorCode::kNone);
  world.sim().network().set_all_links({.latency_min_us = 1'000, .latency_max_us = 1'000});
  kafka::OffsetFetchRequest fetch;
  for (const std::string& name : with_the_coordinator_of("g", 2'000))
    fetch.groups.push_back(fetch_all(name).groups.front());
  fetch.groups.push_back(fetch_all("g").groups.front());
  const std::int64_t begin_us = world.sim().now_us();
  const auto fetched = client.call(fetch, 8);
  EXPECT_LT(world.sim().now_us() - begin_us, 20'000);
  ASSERT_EQ(fetched.groups.size(), fetch.groups.size());
  EXPECT_EQ(fetched.groups.back().group_id, "g");
  EXPECT_EQ(fetched.groups.back().topics.at(0).partitions.at(0).committed_offset, 9);
}

TEST_F(GroupsTest, TheCoordinatorsTopicTakesNoMessages) {
  const std::string topic(metadata::kGroupsTopic);
  coordinator("g");
  ASSERT_TRUE(world.wait_leader("t", 0));
  const auto group = world.group(topic, 0);
  std::size_t leader = 0;
  ASSERT_TRUE(world.wait([&] {
    for (leader = 0; leader < 3; ++leader) {
      ShardBroker& at = world.broker(leader).shard(world.broker(leader).node().shard_of(group));
      if (at.replicas().coordinator(group) != nullptr && at.replicas().coordinator(group)->leads())
        return true;
    }
    return false;
  }));
  TestClient client = world.client(leader);
  EXPECT_EQ(only(client.call(produce_of(topic, 0, batch_of({"x"})), 9)).error_code,
            ErrorCode::kInvalidTopicException);
  const auto fetched = only(client.call(fetch_of(topic, 0, 0, 500), 12));
  EXPECT_EQ(fetched.error_code, ErrorCode::kNone);
  EXPECT_EQ(fetched.high_watermark, 0);
  kafka::ListOffsetsRequest offsets;
  offsets.topics.push_back({.name = topic, .partitions = {{.partition_index = 0, .timestamp = -1}}});
  EXPECT_EQ(client.call(offsets, 7).topics[0].partitions[0].offset, 0);
}

}  // namespace
}  // namespace kontiki::broker
