// All replicas have the same start. It moves as far as a majority would move it, and what is below it never returns.

#include "broker/cluster/expiry_calls.h"
#include "broker/cluster/health/disk_watch.h"
#include "broker/queue/share_host.h"
#include "multiraft/shard_parts.h"
#include "partition/forgotten_aborts.h"
#include "sim/disk_copy.h"
#include "unit/broker/aging_topic.h"
#include "unit/broker/tiered_topic.h"

namespace kontiki::broker {
namespace {

constexpr std::int64_t kSharedDayMs = 86'400'000;

// The broker starts again with another --default-retention, and then leads "t".
void lead_with_default_retention(World& world, std::size_t broker, std::optional<std::int64_t> retention_ms) {
  world.crash(broker);
  world.cluster().set_default_retention_ms(broker, retention_ms);
  world.start(broker);
  ASSERT_TRUE(world.wait_ready());
  for (int tries = 0; tries < 60 && world.leader("t", 0) != broker; ++tries) {
    if (const auto leader = world.leader("t", 0))
      world.host(*leader, "t", 0)->replica()->transfer_leader(World::node_id(broker));
    world.sim().run_for(kSecond);
  }
  ASSERT_EQ(world.leader("t", 0), broker);
}

// A value that is stored for one broker is not the cluster's, so only the vote of the replicas restrains it.
void lead_with_stored_retention(World& world, std::size_t broker, std::int64_t retention_ms) {
  const metadata::Configs own{{"log.retention.ms", std::to_string(retention_ms)}};
  ASSERT_TRUE(world.submit(broker, metadata::SetBrokerConfigs{World::node_id(broker), own, {}}));
  lead_with_default_retention(world, broker, std::nullopt);
}

class SharedStartTest : public AgingTopic {
 protected:
  using AgingTopic::AgingTopic;

  static metadata::Configs compacted(const std::string& policy) {
    return {{"cleanup.policy", policy},
            {"segment.ms", "5000"},
            {"min.cleanable.dirty.ratio", "0.01"},
            {"delete.retention.ms", "1000"}};
  }
  void put_aged(const std::string& key, const std::optional<std::string>& value, std::int64_t age_ms) {
    send(build_batch(std::vector<RecordToBuild>{{key, value, now_ms() - age_ms}}));
  }
  void expect_everywhere(std::int64_t start, const Values& values) {
    for (std::size_t i = 0; i < world.size(); ++i) {
      EXPECT_EQ(host(i).log_start(), Offset(start)) << "on n" << i;
      EXPECT_EQ(values_on(i), values) << "on n" << i;
    }
  }
  // Deletions of keys go only when there is something to compact.
  void compact_for_minutes(int minutes) {
    for (int i = 0; i < minutes; ++i) {
      put("busy", "1");
      run(60);
    }
  }
};

TEST_F(SharedStartTest, ABrokerThatMissedALoweredRetentionServesNothingOld) {
  world.create_topic("t", 1, 3);
  for (int i = 0; i < 5; ++i) put("k", "old");
  run(5);
  world.crash(2);
  configure({{"retention.ms", "1000"}});
  run(130);
  configure({{"retention.ms", "604800000"}});
  put("k", "new");
  world.start(2);
  run(10);
  expect_everywhere(5, {{5, "new"}});
}

TEST_F(SharedStartTest, OneShortDefaultDeletesNothingAndTwoDo) {
  world.create_topic("t", 1, 3);
  put("k", "stays");
  lead_with_stored_retention(world, 2, 1000);
  const Index applied = host(2).replica()->applied();
  run(20);
  EXPECT_EQ(host(2).replica()->applied(), applied);
  run(400);
  expect_everywhere(0, {{0, "stays"}});
  lead_with_stored_retention(world, 1, 1000);
  run(60);
  expect_everywhere(1, {});
}

TEST_F(SharedStartTest, OneShortDefaultFinishesNoJobAndTwoDo) {
  world.create_topic("t", 1, 3, {{"queue.enable", "true"}, {"retention.unfinished", "false"}});
  // A take waits for five seconds, since a new leader first has to read its jobs.
  const auto take = [&] {
    std::int64_t got = 0;
    for (int second = 0; second < 5 && got == 0; ++second, run(1))
      host(leader()).share()->take(
          {.group = "t", .member = "worker", .records_max = 10, .bytes_max = 1u << 20, .lock_ms = 1000},
          [&](kafka::ErrorCode, const ShareAnswer& answer) { got += share::records_in(answer.acquired); });
    return got;
  };
  put("k", "stays");
  lead_with_stored_retention(world, 2, 1000);
  run(20);
  ASSERT_EQ(leader(), 2u);
  EXPECT_EQ(take(), 1);
  lead_with_stored_retention(world, 1, 1000);
  put("k", "expires");
  run(20);
  EXPECT_EQ(take(), 0);
  EXPECT_EQ(host(leader()).partition().unfinished_from(), Offset(2));
}

TEST_F(SharedStartTest, OneLongDefaultCountsForAllUntilAMajorityHasAShorterOne) {
  world.create_topic("t", 1, 3);
  lead_with_default_retention(world, 0, 365 * kSharedDayMs);
  put_aged("k", "old", 8 * kSharedDayMs);
  run(200);
  expect_everywhere(0, {{0, "old"}});
  lead_with_default_retention(world, 0, 7 * kSharedDayMs);
  run(200);
  expect_everywhere(0, {{0, "old"}});
  lead_with_default_retention(world, 1, 7 * kSharedDayMs);
  run(200);
  expect_everywhere(1, {});
}

TEST_F(SharedStartTest, AShortDefaultDeletesNothingInAPartitionWithOneReplica) {
  world.create_topic("t", 1, 1);
  put("k", "stays");
  lead_with_default_retention(world, 0, 1000);
  run(400);
  EXPECT_EQ(values_on(0), (Values{{0, "stays"}}));
}

TEST_F(SharedStartTest, AForgottenDefaultDeletesNothingEvenIfAllBrokersForgetIt) {
  world.create_topic("t", 1, 1);
  for (std::size_t i = 0; i < world.size(); ++i)
    world.cluster().set_default_retention_ms(i, 365 * kSharedDayMs);
  restart_all();
  put_aged("k", "old", 8 * kSharedDayMs);
  run(10);
  for (std::size_t i = 0; i < world.size(); ++i) {
    world.cluster().set_default_retention_ms(i, std::nullopt);
    restart_all();
    run(200);
    EXPECT_EQ(values_on(0), (Values{{0, "old"}})) << "without the flag on n" << i;
  }
}

TEST_F(SharedStartTest, ABrokerThatIsCutOffWaitsForTheSettingsOfTheMajority) {
  world.create_topic("t", 1, 1, {{"retention.ms", "100000"}});
  put("k", "stays");
  world.cut_off(0);
  run(10);
  const Uuid id = world.broker(1).shard(0).cluster().topic("t")->id;
  ASSERT_TRUE(world.submit(1, metadata::SetTopicConfigs{id, {{"retention.ms", "604800000"}}, {}}));
  run(400);
  EXPECT_EQ(values_on(0), (Values{{0, "stays"}}));
  world.sim().network().heal_all();
  run(60);
  EXPECT_EQ(values_on(0), (Values{{0, "stays"}}));
  configure({{"retention.ms", "100000"}});
  run(kCheckS);
  EXPECT_EQ(host(0).log_start(), Offset(1));
}

TEST_F(SharedStartTest, ABrokerThatIsCutOffFinishesNoJobForItsAge) {
  world.create_topic(
      "t", 1, 1, {{"queue.enable", "true"}, {"retention.unfinished", "false"}, {"retention.ms", "60000"}});
  put("k", "waits");
  host(0).share()->take(
      {.group = "t", .member = "worker", .records_max = 1, .bytes_max = 1u << 20, .lock_ms = 1000},
      [](kafka::ErrorCode, const ShareAnswer&) {});
  run(5);
  world.cut_off(0);
  run(200);
  EXPECT_EQ(host(0).partition().unfinished_from(), Offset(0));
  world.sim().network().heal_all();
  run(kCheckS);
  EXPECT_EQ(host(0).partition().unfinished_from(), Offset(1));
}

TEST_F(SharedStartTest, ABrokerThatIsCutOffFreesItsFullDisk) {
  constexpr std::uint64_t kDiskBytes = 32u << 20;
  world.create_topic("t", 1, 1, {{"segment.bytes", "1048576"}, {"retention.ms", "100000"}});
  for (int i = 0; i < 80; ++i) put("k", std::string(50'000, 'x'));
  world.cut_off(0);
  run(300);
  ASSERT_EQ(host(0).log_start(), Offset(0));
  sim::SimDisk& disk = world.node(0).disk();
  disk.set_capacity(kDiskBytes);
  const DiskFloors floors = DiskFloors::of(kDiskBytes, 1, world.options_of(0).node);
  const auto other = disk.open("/data/other", env::OpenMode::kCreate);
  ASSERT_TRUE((*other)->truncate(kDiskBytes - disk.bytes_used() - floors.reserve_bytes * 4 / 5));
  run(kCheckS);
  EXPECT_GT(host(0).log_start(), Offset(0));
}

TEST_F(SharedStartTest, AnEmptiedPartitionIsIdle) {
  world.create_topic("t", 1, 3, {{"retention.ms", "1000"}});
  put("k", "old");
  run(200);
  expect_everywhere(1, {});
  const Index applied = host(0).replica()->applied();
  run(300);
  EXPECT_EQ(host(0).replica()->applied(), applied);
  for (std::size_t i = 0; i < world.size(); ++i)
    EXPECT_EQ(host(i).shared_start().agreed().start, Offset(0)) << "the replica keeps no memory for it";
}

TEST_F(SharedStartTest, ABackdatedDeletionStaysBehindItsValue) {
  metadata::Configs configs = compacted("compact,delete");
  configs["delete.retention.ms"] = "86400000";
  world.create_topic("t", 1, 3, configs);
  put("bob", "old address");
  run(60);
  ASSERT_TRUE(host(0).replica()->has_held());
  put_aged("bob", "new address", 8 * kSharedDayMs);
  run(200);
  expect_everywhere(0, {{1, "new address"}});
}

TEST_F(SharedStartTest, TheStartDoesNotLeapOverReplacedRecords) {
  world.create_topic("t", 1, 3, compacted("compact,delete"));
  put_aged("milk", "9", 7 * kSharedDayMs - 80'000);
  for (const char* price : {"1", "2", "3"}) put("tea", price);
  run(200);
  expect_everywhere(1, {{3, "3"}});
  EXPECT_EQ(values_on(leader(), Offset(2)), (Values{{3, "3"}}));
  EXPECT_FALSE(any_segment_has("milk"));
}

TEST_F(SharedStartTest, AnOldCopyBringsNoDeletedKeyBack) {
  world.create_topic("t", 1, 3, compacted("compact"));
  put("ada", "her address");
  run(60);
  world.crash(2);
  const sim::DiskCopy copy = sim::copy_of(world.node(2).disk());
  world.start(2);
  ASSERT_TRUE(world.wait_ready());
  put("ada", std::nullopt);
  compact_for_minutes(5);
  const Values left = values_on(0);
  ASSERT_EQ(left.size(), 1u) << "the deletion is gone, too";
  world.crash(2);
  world.node(2).disk().wipe();
  ASSERT_TRUE(world.node(2).disk().make_dirs("/data/shard-0/groups"));
  sim::put_back(world.node(2).disk(), copy);
  world.accept_old_copies();
  world.start(2);
  run(40);
  EXPECT_FALSE(host(2).replica()->core().in_doubt());
  EXPECT_EQ(values_on(2), left);

  // Its new files stay when it needs a second snapshot, as it does after a long fill.
  world.cut_off(2);
  run(20);
  compact_for_minutes(4);
  ASSERT_GT(host(leader()).replica()->log_start().next_offset, host(2).replica()->next_offset());
  world.sim().network().heal_all();
  EXPECT_FALSE(world.wait([&] { return host(2).replica()->core().in_doubt(); }));
  EXPECT_EQ(host(2).replica()->next_offset(), host(leader()).replica()->next_offset());
}

TEST_F(SharedStartTest, AReplicaThatIsMovedBackBringsNoDeletedKeyBack) {
  world.create_topic("t", 1, 3, compacted("compact"));
  const Uuid id = world.broker(0).shard(0).cluster().topic("t")->id;
  const auto move_to = [&](metadata::Replicas replicas) {
    ASSERT_TRUE(world.submit(0, metadata::ReassignPartition{id, 0, std::move(replicas)}));
    run(20);
  };
  put("ada", "her address");
  run(60);
  world.crash(2);
  move_to({World::node_id(0), World::node_id(1)});
  put("ada", std::nullopt);
  compact_for_minutes(5);
  const Values left = values_on(0);
  ASSERT_EQ(left.size(), 1u) << "the deletion is gone, too";
  move_to({World::node_id(0), World::node_id(1), World::node_id(2)});
  world.start(2);
  run(40);
  EXPECT_EQ(values_on(2), left);
}

// It takes no more messages, so no command reaches it. Without it the leader commits none.
TEST_F(SharedStartTest, AFullFollowerIsFreedWhileTheThirdBrokerIsDown) {
  constexpr std::uint64_t kDiskBytes = 32u << 20;
  world.create_topic("t", 1, 3, {{"segment.bytes", "1048576"}});
  const std::size_t first = leader(), full = other_than(first), third = other_than(full);
  const auto send_megabytes = [&](int count) {
    for (int i = 0; i < 20 * count; ++i) put("k", std::string(50'000, 'x'));
  };
  send_megabytes(4);
  sim::SimDisk& disk = world.node(full).disk();
  disk.set_capacity(kDiskBytes);
  const DiskFloors floors = DiskFloors::of(kDiskBytes, 1, world.options_of(full).node);
  const auto other = disk.open("/data/other", env::OpenMode::kCreate);
  for (int round = 0; round < 3; ++round, run(5))
    ASSERT_TRUE((*other)->truncate(kDiskBytes - (disk.bytes_used() - (*other)->size().value()) -
                                   floors.reserve_bytes * 4 / 5));
  ASSERT_GE(world.broker(full).disk_watch().room(), multiraft::DiskRoom::kReserve);
  const std::int64_t last = put("k", "committed without it");
  world.crash(third);
  run(5);
  ASSERT_LE(host(full).replica()->next_offset(), Offset(last));
  ASSERT_TRUE(world.submit(
      first, metadata::SetTopicConfigs{
                 world.broker(first).shard(0).cluster().topic("t")->id, {{"retention.bytes", "0"}}, {}}));
  run(60);
  EXPECT_EQ(world.broker(full).disk_watch().room(), multiraft::DiskRoom::kEnough);
  EXPECT_GT(host(full).replica()->next_offset(), Offset(last));
  EXPECT_GT(host(first).log_start(), Offset(0));
}

// The parameter is true if the refill begins with a snapshot, and false if it begins with the first entry.
class RefilledReplica : public SharedStartTest, public testing::WithParamInterface<bool> {};
INSTANTIATE_TEST_SUITE_P(BySnapshot, RefilledReplica, testing::Bool());

TEST_P(RefilledReplica, ShowsNoAbortedRecord) {
  using enum TransactionEvent::Kind;
  constexpr std::int64_t kProducers = 2500;
  // Retention drops the commands at the front of the leader's log.
  world.create_topic("t", 1, 3, {{"retention.ms", GetParam() ? "604800000" : "-1"}});
  PartitionHost& led = host(leader());
  for (std::int64_t producer = 1; producer <= kProducers; ++producer)
    led.tell({.kind = kBegin, .producer = ProducerId(producer), .number = 1}, [](bool) {});
  run(5);
  for (std::int64_t producer = 1; producer <= kProducers; ++producer)
    led.produce(batch("k", "aborted", {ProducerId(producer), 0, 0}, 1 << 4), INT64_MAX / 2,
                [](const ProduceResult&) {});
  run(5);
  for (std::int64_t producer = 1; producer <= kProducers; ++producer)
    led.tell({.kind = kAbort, .producer = ProducerId(producer), .number = 1}, [](bool) {});
  run(5);
  const std::size_t follower = other_than(leader());
  ASSERT_EQ(host(follower).partition().high_watermark(), Offset(2 * kProducers));
  // A compaction has the same effect, but only with 32 times as many transactions.
  host(follower).log_start_moved({Index(1), Term(1), Offset(2 * kProducers)});
  host(follower).log_start_moved({});
  ASSERT_GT(partition::aborts_forgotten_below(host(follower).partition().transactions()), Offset(0));
  ASSERT_EQ(led.replica()->core().start_index() > Index(0), GetParam());
  world.broker(follower).node().shard(0).parts().repairs.set_aside(*host(follower).replica(),
                                                                   {storage::ErrorCode::kDamaged, "a test"});
  run(20);
  ASSERT_EQ(host(follower).replica()->next_offset(), Offset(2 * kProducers));
  ASSERT_EQ(host(follower).partition().high_watermark(), Offset(2 * kProducers));
  EXPECT_EQ(values_on(follower).size(), 0u);
}

TEST(SharedStartOfATieredTopic, ItsLeadersDefaultDeletesNoObject) {
  TieredSite site;
  site.world.create_topic("t", 1, 3, {{"remote.storage.enable", "true"}, {"local.retention.ms", "1000"}});
  site.produce(40);
  ASSERT_TRUE(site.becomes_remote());
  lead_with_stored_retention(site.world, 0, 1000);
  site.run(200);
  ASSERT_EQ(site.leader(), 0u);
  EXPECT_EQ(site.host().log_start(), Offset(0));
  EXPECT_TRUE(site.reads_all());
  lead_with_stored_retention(site.world, 1, 1000);
  EXPECT_TRUE(site.within(200, [&] { return site.host().log_start() == Offset(40); }));
}

TEST(SharedStartOfATieredTopic, ABrokerThatIsCutOffDeletesNoObject) {
  TieredSite site;
  site.world.create_topic(
      "t", 1, 1,
      {{"remote.storage.enable", "true"}, {"local.retention.ms", "1000"}, {"retention.ms", "600000"}});
  site.produce(40);
  ASSERT_TRUE(site.within(300, [&] { return site.host().partition().tier().end() == Offset(40); }));
  site.world.cut_off(0);
  site.run(800);
  EXPECT_EQ(site.world.host(0, "t", 0)->log_start(), Offset(0));
  site.world.sim().network().heal_all();
  EXPECT_TRUE(site.within(200, [&] { return site.world.host(0, "t", 0)->log_start() == Offset(40); }));
}

TEST(SharedStartCalls, HaveTheirBytes) {
  const auto hex = [](const Slice& bytes) {
    std::string text;
    for (const std::byte one : bytes.bytes()) text += fmt::format("{:02x}", static_cast<unsigned>(one));
    return text;
  };
  EXPECT_EQ(hex(encode_call(ExpiryLimitsCall{LogId(7), 8})), "015007000000000000000800000000000000");
  EXPECT_EQ(hex(encode_answer<ExpiryLimitsCall>(multiraft::ExpiryLimits{1, 2, -1, Offset(4)})),
            "010001000000000000000200000000000000ffffffffffffffff0400000000000000");
  EXPECT_EQ(hex(encode_call(ExpireCall{LogId(7), Offset(9)})), "015107000000000000000900000000000000");
  EXPECT_EQ(hex(encode_answer<ExpireCall>(ExpireCall::Answer{Offset(9), Offset(10)})),
            "010009000000000000000a00000000000000");
  EXPECT_FALSE(decode_answer<ExpiryLimitsCall>(encode_answer<ExpiryLimitsCall>(multiraft::ExpiryLimits{-1})));
}

}  // namespace
}  // namespace kontiki::broker
