// GroupsTest: a simulated cluster, and the requests of a member of a consumer group.
#pragma once

#include "broker/api/coordinators.h"
#include "kafka/messages/consumer_group_describe.h"
#include "kafka/messages/consumer_group_heartbeat.h"
#include "kafka/messages/delete_groups.h"
#include "kafka/messages/describe_groups.h"
#include "kafka/messages/find_coordinator.h"
#include "kafka/messages/heartbeat.h"
#include "kafka/messages/join_group.h"
#include "kafka/messages/leave_group.h"
#include "kafka/messages/list_groups.h"
#include "kafka/messages/list_offsets.h"
#include "kafka/messages/offset_commit.h"
#include "kafka/messages/offset_delete.h"
#include "kafka/messages/offset_fetch.h"
#include "kafka/messages/sync_group.h"
#include "metadata/names.h"
#include "world.h"

#include <gmock/gmock.h>

namespace kontiki::broker {

using kafka::ErrorCode;

inline std::string of(const Slice& bytes) {
  return std::string(bytes.text());
}

class GroupsTest : public testing::Test {
 protected:
  explicit GroupsTest(const World::Options& options = kThree) : world(options) {
    world.create_topic("t", 2, options.nodes);
  }

  // Asks a broker that runs until the group has a coordinator.
  std::size_t coordinator(const std::string& group) {
    std::optional<std::size_t> found;
    for (int tries = 0; tries < 100 && !found; ++tries) {
      std::size_t asked = 0;
      while (!world.runs(asked)) ++asked;
      kafka::FindCoordinatorRequest request;
      request.coordinator_keys = {group};
      const auto response = world.client(asked).call(request, 4);
      EXPECT_EQ(response.coordinators.size(), 1u);
      const auto& answer = response.coordinators.at(0);
      for (std::size_t i = 0; i < world.size(); ++i)
        if (answer.error_code == ErrorCode::kNone && World::node_id(i).value == answer.node_id) found = i;
      if (!found) world.sim().run_for(100'000);
    }
    EXPECT_TRUE(found.has_value()) << "nobody coordinates " << group;
    return found.value_or(0);
  }

  static kafka::JoinGroupRequest join_of(const std::string& group, const std::string& member) {
    kafka::JoinGroupRequest request;
    request.group_id = group;
    request.member_id = member;
    request.session_timeout_ms = 10'000;
    request.rebalance_timeout_ms = 10'000;
    request.protocol_type = "consumer";
    request.protocols.push_back({"range", Slice::copy_of("topics")});
    return request;
  }

  struct Joined {
    std::string member;
    std::int32_t generation = -1;
  };
  // One member that is its group's only one.
  Joined join_alone(TestClient& client, const std::string& group) {
    const auto promised = client.call(join_of(group, ""), 9);
    EXPECT_EQ(promised.error_code, ErrorCode::kMemberIdRequired);
    const auto joined = client.call(join_of(group, promised.member_id), 9);
    EXPECT_EQ(joined.error_code, ErrorCode::kNone);
    EXPECT_EQ(joined.leader, joined.member_id);
    EXPECT_EQ(joined.protocol_name, "range");
    EXPECT_EQ(joined.members.size(), 1u);
    kafka::SyncGroupRequest sync;
    sync.group_id = group;
    sync.member_id = joined.member_id;
    sync.generation_id = joined.generation_id;
    sync.protocol_type = "consumer";
    sync.protocol_name = "range";
    sync.assignments.push_back({joined.member_id, Slice::copy_of("all of it")});
    const auto synced = client.call(sync, 5);
    EXPECT_EQ(synced.error_code, ErrorCode::kNone);
    EXPECT_EQ(of(synced.assignment), "all of it");
    return {joined.member_id, joined.generation_id};
  }

  static kafka::HeartbeatRequest heartbeat_of(const std::string& group, const Joined& joined) {
    kafka::HeartbeatRequest request;
    request.group_id = group;
    request.member_id = joined.member;
    request.generation_id = joined.generation;
    return request;
  }

  static kafka::OffsetCommitRequest commit_of(const std::string& group, std::int64_t offset,
                                              const Joined& joined = {"", -1}) {
    kafka::OffsetCommitRequest request;
    request.group_id = group;
    request.member_id = joined.member;
    request.generation_id_or_member_epoch = joined.generation;
    request.topics.push_back({"t", {{.partition_index = 1, .committed_offset = offset}}});
    return request;
  }
  static ErrorCode error_of(const kafka::OffsetCommitResponse& response) {
    return response.topics.at(0).partitions.at(0).error_code;
  }

  static kafka::OffsetFetchRequest fetch_all(const std::string& group) {
    kafka::OffsetFetchRequest request;
    auto& asked = request.groups.emplace_back();
    asked.group_id = group;
    asked.topics.reset();
    return request;
  }
  // The one committed offset; -1: none.
  std::int64_t committed(const std::string& group) {
    for (int tries = 0; tries < 100; ++tries) {
      auto response = world.client(coordinator(group)).call(fetch_all(group), 8);
      if (response.groups.at(0).error_code == ErrorCode::kNone)
        return response.groups[0].topics.empty()
                   ? -1
                   : response.groups[0].topics[0].partitions[0].committed_offset;
      world.sim().run_for(100'000);
    }
    ADD_FAILURE() << "the offsets of " << group << " cannot be read";
    return -2;
  }

  // So many groups that have the same coordinator as this one.
  std::vector<std::string> with_the_coordinator_of(const std::string& group, std::size_t count) {
    const metadata::Cluster& cluster = world.broker(0).shard(0).cluster();
    std::vector<std::string> names;
    for (int i = 0; names.size() < count; ++i) {
      std::string name = "group-" + std::to_string(i);
      if (coordinator_of(cluster, name) == coordinator_of(cluster, group)) names.push_back(std::move(name));
    }
    return names;
  }

  World world;
};

class OneBrokerGroupsTest : public GroupsTest {
 protected:
  OneBrokerGroupsTest() : GroupsTest({.nodes = 1, .shards = 2, .seed = 1}) {}
};

// Every coordinator is on the shard of each connection.
class OneShardGroupsTest : public GroupsTest {
 protected:
  OneShardGroupsTest() : GroupsTest({.nodes = 3, .shards = 1, .seed = 1}) {}
};

}  // namespace kontiki::broker
