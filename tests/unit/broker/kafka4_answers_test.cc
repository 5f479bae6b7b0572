// Small answers that the tools and workers of Kafka 4 rely on.
#include "groups_fixture.h"
#include "kafka/messages/alter_partition_reassignments.h"
#include "kafka/messages/describe_share_group_offsets.h"
#include "share_fixture.h"

namespace kontiki::broker {
namespace {

TEST_F(OneBrokerGroupsTest, AShareGroupThatNobodyHasUsedHasNoOffsetsAndNoError) {
  TestClient client = world.client(coordinator("unused"));
  kafka::DescribeShareGroupOffsetsRequest request;
  request.groups.push_back({"unused", std::nullopt});
  const auto all = client.call(request, 1).groups.at(0);
  EXPECT_EQ(all.error_code, ErrorCode::kNone);
  EXPECT_THAT(all.topics, testing::IsEmpty());
  request.groups[0].topics = {{{"t", {1}}}};
  const auto named = client.call(request, 1).groups.at(0).topics.at(0).partitions.at(0);
  EXPECT_EQ(named.error_code, ErrorCode::kNone);
  EXPECT_EQ(named.start_offset, -1);
}

// Deleting a queue deletes its group if that has no offsets.
TEST_F(OneBrokerGroupsTest, AShareGroupThatHasOnlyFetchedHasOffsets) {
  TestClient client = world.client(coordinator("g"));
  ShareClient worker(world, 0, "a");
  worker.get(worker.fetch(1, 1000));
  world.sim().run_for(2 * kSecond);
  kafka::DescribeShareGroupOffsetsRequest request;
  request.groups.push_back({"g", std::nullopt});
  EXPECT_THAT(client.call(request, 1).groups.at(0).topics, testing::SizeIs(1));
}

TEST_F(OneBrokerGroupsTest, TheRightsOnAGroupIncludeThoseOnItsSettings) {
  TestClient client = world.client(coordinator("g"));
  join_alone(client, "g");
  kafka::DescribeGroupsRequest request;
  request.groups = {"g"};
  request.include_authorized_operations = true;
  EXPECT_EQ(client.call(request, 5).groups.at(0).authorized_operations,
            1 << 3 | 1 << 6 | 1 << 8 | 1 << 10 | 1 << 11)
      << "READ, DELETE, DESCRIBE, DESCRIBE_CONFIGS and ALTER_CONFIGS";
}

TEST_F(ShareGroupsTest, AFetchOfNoBytesAcquiresNothing) {
  produce(1);
  ShareClient a = member("a");
  auto request = a.fetch();
  request.max_bytes = 0;
  EXPECT_THAT(a.get(request), testing::IsEmpty());
  EXPECT_EQ(a.get(a.fetch(500, 1000)), delivered(0, 0));
}

TEST(ReplicationFactor, AReassignmentKeepsItIfItIsToldTo) {
  World world(kThree);
  world.create_topic("t", 1, 2);
  const auto reassign = [&](std::vector<std::int32_t> replicas, bool may_change) {
    kafka::AlterPartitionReassignmentsRequest request;
    request.topics.push_back({"t", {{0, std::move(replicas)}}});
    request.allow_replication_factor_change = may_change;
    const auto response = world.client(0).call(request, 1);
    EXPECT_EQ(response.allow_replication_factor_change, may_change);
    return response.responses.at(0).partitions.at(0).error_code;
  };
  const std::int32_t a = World::node_id(0).value, b = World::node_id(1).value, c = World::node_id(2).value;
  EXPECT_EQ(reassign({a}, false), ErrorCode::kInvalidReplicationFactor);
  EXPECT_EQ(reassign({a, b, c}, false), ErrorCode::kInvalidReplicationFactor);
  EXPECT_EQ(reassign({a, c}, false), ErrorCode::kNone);
  world.sim().run_for(10 * kSecond);
  EXPECT_EQ(reassign({a, b, c}, true), ErrorCode::kNone);
}

}  // namespace
}  // namespace kontiki::broker
