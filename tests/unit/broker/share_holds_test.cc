// A share group holds every partition of a topic that it reads, also those that it has not fetched from.

#include "broker/queue/share_host.h"
#include "broker/replicas/partition_host.h"
#include "kafka/messages/alter_share_group_offsets.h"
#include "kafka/messages/delete_groups.h"
#include "kafka/messages/delete_share_group_offsets.h"
#include "kafka/messages/find_coordinator.h"
#include "share_fixture.h"

#include <gmock/gmock.h>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using testing::IsEmpty;

class ShareHoldsTest : public ShareGroupsTest {
 protected:
  ShareHoldsTest() {
    while (lone == leader() || world.broker(lone).controller().replica().is_leader()) ++lone;
  }
  TopicId id() { return world.broker(leader()).shard(0).cluster().topic("t")->id; }
  void add_partition() {
    const metadata::Replicas replicas{World::node_id(lone), World::node_id(other_than(lone)),
                                      World::node_id(other_than(other_than(lone)))};
    ASSERT_EQ(world.submit(0, metadata::CreatePartitions{id(), 1, {replicas}})->error,
              metadata::Error::kNone);
    world.sim().run_for(kSecond);
    ASSERT_TRUE(world.wait_leader("t", 1));
  }
  std::int64_t now_ms() { return sim::SimClock::kWallStartMs + world.sim().now_us() / 1000; }
  void produce_to_second(std::int64_t timestamp = 0) {
    const auto request = produce_of("t", 1, batch_of({"v"}, {}, timestamp));
    EXPECT_EQ(only(world.client(*world.leader("t", 1)).call(request, kProduceVersion)).error_code,
              ErrorCode::kNone);
  }
  // -1: the group has no window there.
  std::int64_t start(std::int32_t partition) {
    world.sim().run_for(kSecond);
    EXPECT_TRUE(world.wait_leader("t", partition));
    const auto& groups =
        world.host(*world.leader("t", partition), "t", partition)->partition().share_groups();
    return groups.find("g") == nullptr ? -1 : groups.find("g")->start().value;
  }
  TestClient coordinator() {
    kafka::FindCoordinatorRequest find;
    find.coordinator_keys = {"g"};
    world.client(0).call(find, 4);
    world.sim().run_for(5 * kSecond);
    const std::int32_t node = world.client(0).call(find, 4).coordinators.at(0).node_id;
    std::size_t i = 0;
    while (i + 1 < world.size() && World::node_id(i).value != node) ++i;
    return world.client(i);
  }
  void read_first() {
    ShareClient a = member("a");
    a.get(a.fetch());
  }

  std::size_t lone = 0;  // a broker that leads neither partition 0 nor the metadata
};

TEST_F(ShareHoldsTest, AllPartitionsBeginWithTheFirstFetchOfOne) {
  set("share.auto.offset.reset", "latest");
  add_partition();
  produce_to_second(now_ms());
  read_first();
  EXPECT_EQ(start(1), 1);
}

TEST_F(ShareHoldsTest, AnAddedPartitionBeginsAtItsFirstRecord) {
  set("share.auto.offset.reset", "latest");
  read_first();
  add_partition();
  produce_to_second();
  EXPECT_EQ(start(1), 0);
  // Also if its leader could not write the start down before the records came.
  world.host(*world.leader("t", 1), "t", 1)->share()->reset("g", std::nullopt, [](ErrorCode) {});
  ASSERT_EQ(start(1), -1);
  world.sim().run_for(60 * kSecond);
  EXPECT_EQ(start(1), 0);
}

TEST_F(ShareHoldsTest, ALeaderThatBeginsLateSkipsNothingThatCameAfterTheGroup) {
  set("share.auto.offset.reset", "latest");
  add_partition();
  produce_to_second(now_ms());
  read_first();
  world.sim().run_for(kSecond);
  produce_to_second(now_ms());
  world.host(*world.leader("t", 1), "t", 1)->share()->reset("g", std::nullopt, [](ErrorCode) {});
  ASSERT_EQ(start(1), -1);
  world.crash(*world.leader("t", 1));
  EXPECT_EQ(start(1), 1) << "the next leader begins the group";
}

TEST_F(ShareHoldsTest, ARecordFromTheFutureIsOlderThanANewGroup) {
  set("share.auto.offset.reset", "latest");
  add_partition();
  produce_to_second(now_ms() + 600'000);
  read_first();
  EXPECT_EQ(start(1), 1);
}

TEST_F(ShareHoldsTest, ALeaderKnowsTheNewestSettingsBeforeTheGroupBegins) {
  set("share.auto.offset.reset", "latest");
  ASSERT_EQ(world.submit(0, metadata::DeleteTopic{id()})->error, metadata::Error::kNone);
  ASSERT_EQ(world
                .submit(0,
                        metadata::CreateTopic{
                            "t", Uuid::random(world.broker(0).shard(0).prng()), {}, {{World::node_id(lone)}}})
                ->error,
            metadata::Error::kNone);
  world.sim().run_for(kSecond);
  produce(3);
  ShareClient a = member("a");
  world.cut_off(lone);
  ASSERT_EQ(world
                .submit(other_than(lone),
                        metadata::SetGroupConfigs{"g", {{"share.auto.offset.reset", "earliest"}}, {}})
                ->error,
            metadata::Error::kNone);
  EXPECT_THAT(a.get(a.fetch()), IsEmpty());
  world.sim().network().heal_all();
  EXPECT_EQ(a.get(a.fetch(500, 10'000)), delivered(0, 2));
}

TEST_F(ShareHoldsTest, RetentionWaitsForAGroupThatHasNoWindowYet) {
  ASSERT_TRUE(world.submit(0, metadata::SetTopicConfigs{id(), {{"retention.unfinished", "true"}}, {}}));
  produce(2);
  read_first();
  PartitionHost& host = *world.host(leader(), "t", 0);
  host.share()->reset("other", Offset(2), [](ErrorCode) {});
  host.share()->reset("g", std::nullopt, [](ErrorCode) {});
  ASSERT_EQ(start(0), -1);
  storage::Retention retention;
  host.adjust(retention);
  EXPECT_EQ(retention.keep_from, Offset(0));
  EXPECT_EQ(retention.finished_below, Offset(0));
}

TEST_F(ShareHoldsTest, AGroupWhoseOffsetsAreSetHoldsTheTopicUntilTheyAreDeleted) {
  TestClient client = coordinator();
  kafka::AlterShareGroupOffsetsRequest reset;
  reset.group_id = "g";
  reset.topics.push_back({"t", {{0, 0}}});
  ASSERT_EQ(client.call(reset, 0).error_code, ErrorCode::kNone);
  add_partition();
  EXPECT_EQ(start(1), 0);

  kafka::DeleteShareGroupOffsetsRequest forget;
  forget.group_id = "g";
  forget.topics.push_back({"t"});
  ASSERT_EQ(client.call(forget, 0).responses.at(0).error_code, ErrorCode::kNone);
  world.sim().run_for(130 * kSecond);
  EXPECT_EQ(start(0), -1);
  EXPECT_EQ(start(1), -1);
}

TEST_F(ShareHoldsTest, AGroupWithoutMembersIsDeletedInAllPartitionsForGood) {
  add_partition();
  read_first();
  ASSERT_EQ(start(1), 0);
  kafka::DeleteGroupsRequest remove;
  remove.groups_names = {"g"};
  coordinator().call(remove, 2);
  world.sim().run_for(130 * kSecond);
  EXPECT_EQ(start(0), -1);
  EXPECT_EQ(start(1), -1);
}

TEST_F(ShareHoldsTest, AGroupOfAnEarlierReleaseGetsItsHoldWithItsNextFetch) {
  world.host(leader(), "t", 0)->share()->reset("g", Offset(0), [](ErrorCode) {});
  add_partition();
  EXPECT_EQ(start(1), -1);
  read_first();
  EXPECT_EQ(start(1), 0);
}

}  // namespace
}  // namespace kontiki::broker
