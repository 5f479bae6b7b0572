// Disks that are nearly full: messages are refused in time, brokers live, and with room everything goes on.

#include "broker/cluster/health/disk_watch.h"

#include "broker/cluster/health/reported_finding.h"
#include "broker/replicas/partition_host.h"
#include "kafka/messages/find_coordinator.h"
#include "kafka/messages/offset_commit.h"
#include "world.h"

#include <gtest/gtest.h>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using multiraft::DiskRoom;

TEST(DiskAdvice, NamesADeletionOnlyWhileTheBrokerCanWriteOne) {
  const auto advice = [](std::uint64_t free_bytes, DiskRoom room) {
    const DiskState disk{.total_bytes = 800, .free_bytes = free_bytes, .floor_bytes = 200, .room = room};
    return disk_finding(NodeId(1), disk).value_or(ReportedFinding()).advice;
  };
  EXPECT_TRUE(advice(90, DiskRoom::kReserve).starts_with("Delete topics"));
  EXPECT_TRUE(advice(0, DiskRoom::kNone).starts_with("Free space outside the data folder"));
  EXPECT_TRUE(advice(500, DiskRoom::kNone).starts_with("Raise the quota"));
}

TEST(DiskFloors, LeaveRoomForTheLogAndASegmentButMostOfASmallDiskToMessages) {
  const multiraft::NodeOptions options;  // a log of 256 MiB, segments of 1 GiB
  constexpr std::uint64_t kMiB = 1 << 20;
  const DiskFloors large = DiskFloors::of(2'000'000 * kMiB, 1, options);
  EXPECT_EQ(large.reserve_bytes, (256 + 1024) * kMiB);
  EXPECT_EQ(large.little_bytes, (256 + 1024 + 256) * kMiB);
  const DiskFloors small = DiskFloors::of(800 * kMiB, 1, options);
  EXPECT_EQ(small.reserve_bytes, 100 * kMiB);
  EXPECT_EQ(small.little_bytes, 200 * kMiB);

  EXPECT_EQ(small.room(200 * kMiB, DiskRoom::kEnough), DiskRoom::kEnough);
  EXPECT_EQ(small.room(200 * kMiB - 1, DiskRoom::kEnough), DiskRoom::kLittle);
  EXPECT_EQ(small.room(200 * kMiB, DiskRoom::kLittle), DiskRoom::kLittle) << "it would come and go";
  EXPECT_EQ(small.room(213 * kMiB, DiskRoom::kLittle), DiskRoom::kEnough);
  EXPECT_EQ(small.room(100 * kMiB - 1, DiskRoom::kLittle), DiskRoom::kReserve);
  EXPECT_EQ(small.room(50 * kMiB - 1, DiskRoom::kReserve), DiskRoom::kNone);
  EXPECT_EQ(small.room(50 * kMiB, DiskRoom::kNone), DiskRoom::kNone);
  EXPECT_EQ(small.room(0, DiskRoom::kEnough), DiskRoom::kNone);
}

struct DiskWatchTest : testing::Test {
  World world{{.nodes = 3, .shards = 2, .seed = 3}};

  void SetUp() override { world.create_topic("t", 3, 3); }
  // Little is free, as a share of the disk too: somebody else has most of it.
  void fill_disk(std::size_t i, std::uint64_t free_bytes = 300'000) {
    auto file = world.node(i).disk().open("/data/somebody", env::OpenMode::kCreate);
    ASSERT_TRUE(file && (*file)->truncate(8 << 20));
    world.node(i).disk().set_capacity(world.node(i).disk().bytes_used() + free_bytes);
    EXPECT_TRUE(world.wait([&] { return world.broker(i).disk_watch().room() != DiskRoom::kEnough; }));
  }
  void empty_disk(std::size_t i) { world.node(i).disk().set_capacity(std::nullopt); }
  ErrorCode produce(std::int32_t partition, const std::string& value = "v") {
    const auto leader = world.leader("t", partition);
    if (!leader) return ErrorCode::kLeaderNotAvailable;
    TestClient client = world.client(*leader);
    return only(client.call(produce_of("t", partition, batch_of({value})), 9)).error_code;
  }
  // As a client does: again, while the error says so.
  bool produces(std::int32_t partition, const std::string& value = "v") {
    for (int i = 0; i < 100; ++i) {
      if (produce(partition, value) == ErrorCode::kNone) return true;
      world.sim().run_for(100'000);
    }
    return false;
  }
  Offset end(std::size_t i, std::int32_t partition) {
    return world.host(i, "t", partition)->replica()->next_offset();
  }
};

TEST_F(DiskWatchTest, TwoBrokersGoOnWithoutTheOneThatIsFull) {
  for (std::int32_t p = 0; p < 3; ++p) ASSERT_TRUE(produces(p));
  fill_disk(0);
  world.sim().run_for(kSecond);
  const std::string large(100'000, 'x');
  for (int i = 0; i < 20; ++i)
    for (std::int32_t p = 0; p < 3; ++p) ASSERT_TRUE(produces(p, large)) << p;
  ASSERT_TRUE(world.runs(0));
  for (std::int32_t p = 0; p < 3; ++p) {
    EXPECT_NE(world.leader("t", p), std::size_t{0}) << "who cannot write does not lead who is written to";
    EXPECT_EQ(end(0, p), Offset(1));
    EXPECT_FALSE(world.host(*world.leader("t", p), "t", p)->replica()->is_in_step(World::node_id(0)));
  }
  // Nobody asks it again and again for what it does not take.
  world.sim().run_for(5 * kSecond);
  for (std::int32_t p = 0; p < 3; ++p)
    EXPECT_FALSE(world.host(*world.leader("t", p), "t", p)->replica()->core().needs_tick());

  empty_disk(0);
  EXPECT_TRUE(world.wait(
      [&] { return end(0, 0) == Offset(21) && end(0, 1) == Offset(21) && end(0, 2) == Offset(21); }));
  EXPECT_TRUE(world.wait(
      [&] { return world.host(*world.leader("t", 0), "t", 0)->replica()->is_in_step(World::node_id(0)); }));
}

TEST_F(DiskWatchTest, WithoutAMajorityOnlyMessagesAreRefused) {
  ASSERT_TRUE(produces(0, "before"));
  TestClient client = world.client(0);
  kafka::FindCoordinatorRequest find;
  find.coordinator_keys = {"g"};
  std::size_t coordinator = 0;
  ASSERT_TRUE(world.wait([&] {
    const auto found = client.call(find, 4).coordinators.at(0);
    coordinator = sim::BrokerCluster::number_of(NodeId(found.node_id)).value_or(0);
    return found.error_code == ErrorCode::kNone;
  }));
  fill_disk(0);
  fill_disk(1);
  world.sim().run_for(kSecond);
  for (std::int32_t p = 0; p < 3; ++p) EXPECT_EQ(produce(p), ErrorCode::kNotEnoughReplicas);

  TestClient reader = world.client(*world.leader("t", 0));
  EXPECT_EQ(values_of(only(reader.call(fetch_of("t", 0, 0), 12))), std::vector<std::string>{"before"});
  kafka::OffsetCommitRequest commit;
  commit.group_id = "g";
  commit.topics = {{"t", {{.partition_index = 0, .committed_offset = 1}}}};
  TestClient member = world.client(coordinator);
  EXPECT_EQ(member.call(commit, 8).topics.at(0).partitions.at(0).error_code, ErrorCode::kNone);
  world.create_topic("u", 1, 3);
  EXPECT_TRUE(
      world.submit(2, metadata::DeleteTopic{world.broker(2).shard(0).cluster().topic("u")->id}).has_value());

  // A new leader serves as well, though its log begins its term with an entry.
  const std::size_t leader = *world.leader("t", 0);
  world.crash(leader);
  world.start(leader);
  ASSERT_TRUE(world.wait_ready() && world.wait_leader("t", 0));
  TestClient again = world.client(*world.leader("t", 0));
  EXPECT_EQ(values_of(only(again.call(fetch_of("t", 0, 0), 12))), std::vector<std::string>{"before"});

  empty_disk(0);
  empty_disk(1);
  for (std::int32_t p = 0; p < 3; ++p) EXPECT_TRUE(produces(p));
}

// Somebody else has filled it up to the last byte, or there is a quota that the file system does not tell.
TEST_F(DiskWatchTest, ADiskWithoutAnyRoomEndsNoBroker) {
  fill_disk(0, 0);
  const std::string large(50'000, 'x');
  for (int i = 0; i < 20; ++i)
    for (std::int32_t p = 0; p < 3; ++p) ASSERT_TRUE(produces(p, large));
  world.sim().run_for(20 * kSecond);
  ASSERT_TRUE(world.runs(0));
  empty_disk(0);
  EXPECT_TRUE(world.wait(
      [&] { return end(0, 0) == Offset(20) && end(0, 1) == Offset(20) && end(0, 2) == Offset(20); }));
}

}  // namespace
}  // namespace kontiki::broker
