// The cursor and the lookup by time, and that no reader of a partition makes its shard wait for the device.

#include "broker/log/cursor.h"

#include "broker/cluster/health/backlog.h"
#include "broker/replicas/partition_host.h"
#include "kafka/messages/list_offsets.h"
#include "old_logs.h"
#include "share_fixture.h"

#include <gmock/gmock.h>

#include <memory>
#include <numeric>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using testing::ElementsAre;

class CursorTest : public ShareGroupsTest {
 protected:
  static constexpr std::int64_t kColdBatches = 80;
  static constexpr std::size_t kAllBytes = 8U << 20;

  CursorTest() : ShareGroupsTest({.shards = 2, .small_wal = true}) {}

  // Batch i has offset i and the timestamp time_of(i). Most of them leave the memory.
  void fill(std::size_t value_bytes = 10'000) {
    TestClient client = world.client(0);
    for (std::int64_t i = 0; i < kColdBatches; ++i)
      client.call(produce_of("t", 0, batch_of({std::string(value_bytes, 'v')}, {}, time_of(i))),
                  kProduceVersion);
    world.sim().run_for(2 * kSecond);
  }
  static std::int64_t time_of(std::int64_t offset) {
    return sim::SimClock::kWallStartMs - 60'000 + 100 * offset;
  }
  // From now on the page cache keeps nothing.
  void make_cold() {
    disk().set_cold(1, 1);
    cold_since = disk().counters();
  }
  void expect_only_loads() {
    EXPECT_GT(disk().counters().loads, cold_since.loads);
    EXPECT_EQ(disk().counters().reads_that_may_wait, cold_since.reads_that_may_wait);
  }
  sim::SimDisk& disk() { return world.node(0).disk(); }
  PartitionHost& host(const char* topic = "t") { return *world.host(0, topic, 0); }
  Cursor cursor_at(std::int64_t from, Isolation isolation = Isolation::kReadUncommitted) {
    return {host().partition_log(), Offset(from), isolation, wake_up.get()};
  }
  // The first step that is not pending.
  Stretch read_when_loaded(std::int64_t from) {
    Stretch stretch = cursor_at(from).next({kAllBytes});
    for (int loads = 0; stretch.pending && loads < 50; ++loads) {
      EXPECT_TRUE(world.wait([&] { return !wake_up->is_set(); }));
      stretch = cursor_at(from).next({kAllBytes});
    }
    return stretch;
  }
  static std::vector<std::int64_t> offsets_in(const Stretch& stretch) {
    std::vector<std::int64_t> offsets;
    offsets.reserve(stretch.batches.size());
    for (const Entry& batch : stretch.batches) offsets.push_back(batch.header.base_offset.value);
    return offsets;
  }
  static kafka::ListOffsetsRequest lookup_of(std::int64_t time_ms) {
    kafka::ListOffsetsRequest request;
    request.topics.push_back({.name = "t", .partitions = {{.partition_index = 0, .timestamp = time_ms}}});
    return request;
  }

  int wake_ups = 0;
  std::unique_ptr<WakeUp> wake_up = std::make_unique<WakeUp>([this] { ++wake_ups; });
  sim::SimDisk::Counters cold_since;
};

TEST(LoadGrowth, DoublesLoadsThatFollowEachOtherAndBeginsAnewAfterAGap) {
  LoadGrowth growth;
  const auto load_at = [&growth](const char* path, std::uint64_t at, std::size_t payload_bytes = 300'000) {
    storage::Piece piece{.path = path, .at = at, .bytes = 250'000, .payload_bytes = payload_bytes};
    growth.grow(piece);
    return piece.bytes;
  };
  std::vector<std::size_t> sizes;
  std::uint64_t at = 0;
  for (; sizes.size() < 6; at += sizes.back()) {
    sizes.push_back(load_at("payloads", at));
    EXPECT_EQ(load_at("payloads", at), sizes.back()) << "the same miss again";
    EXPECT_EQ(load_at("entries", at * 10, 0), 250'000U);
  }
  EXPECT_THAT(sizes, ElementsAre(300'000, 600'000, 1'200'000, 2'400'000, LoadGrowth::kBytesMax,
                                 LoadGrowth::kBytesMax));
  EXPECT_EQ(load_at("payloads", at + LoadGrowth::kGapBytesMax + 1), 300'000U);
}

TEST_F(CursorTest, ReturnsBatchesWithinItsBudgetAndThenTheEnd) {
  for (int i = 0; i < 3; ++i) produce(2);
  const std::size_t one = cursor_at(0).next({1}).bytes;
  Cursor cursor = cursor_at(1);
  const Stretch refused = cursor.next({.step_bytes = kAllBytes, .bytes_max = one - 1, .whole_first = false});
  EXPECT_TRUE(refused.batches.empty() && refused.too_large && refused.more);
  const Stretch first = cursor.next({.step_bytes = kAllBytes, .bytes_max = 1});
  EXPECT_THAT(offsets_in(first), ElementsAre(0));
  EXPECT_TRUE(first.more);
  const Stretch rest = cursor.next({kAllBytes});
  EXPECT_THAT(offsets_in(rest), ElementsAre(2, 4));
  EXPECT_EQ(rest.bytes, 2 * one);
  EXPECT_FALSE(rest.more);
  const Stretch end = cursor.next({kAllBytes});
  EXPECT_TRUE(end.was_read() && end.batches.empty() && !end.more);
  EXPECT_EQ(end.end, Offset(6));
}

TEST_F(CursorTest, ReportsDeletedRecords) {
  produce(4);
  host().delete_records(Offset(2), INT64_MAX, [](ErrorCode, Offset) {});
  ASSERT_TRUE(world.wait([&] { return host().log_start() == Offset(2); }));
  EXPECT_EQ(cursor_at(1).next({kAllBytes}).error, ErrorCode::kOffsetOutOfRange);
  EXPECT_THAT(offsets_in(cursor_at(2).next({kAllBytes})), ElementsAre(0));
}

TEST_F(CursorTest, AMissIsPendingAndWakesItsReaderOnce) {
  fill();
  make_cold();
  disk().hold_syncs();
  for (const std::int64_t from : {0, 0, 30}) {
    const Stretch stretch = cursor_at(from).next({kAllBytes});
    EXPECT_TRUE(stretch.pending && stretch.more && stretch.batches.empty());
    EXPECT_EQ(stretch.end, Offset(from));
  }
  world.sim().run_for(kSecond);
  EXPECT_EQ(wake_ups, 0);
  EXPECT_EQ(disk().counters().loads - cold_since.loads, 1U) << "both places need the index";
  disk().release_syncs();
  world.sim().run_for(kSecond);
  EXPECT_EQ(wake_ups, 1);
}

TEST_F(CursorTest, DestroyingTheWakeUpCancelsIt) {
  fill();
  make_cold();
  const Stretch stretch = cursor_at(0).next({kAllBytes});
  ASSERT_TRUE(stretch.pending);
  bool is_loaded = false;
  host().partition_log().await(stretch.pending.value_or(ReadPlace{}), [&] { is_loaded = true; });
  wake_up.reset();
  EXPECT_TRUE(world.wait([&] { return is_loaded; }));
  EXPECT_EQ(wake_ups, 0);
}

TEST_F(CursorTest, ReadsEverythingAlthoughThePageCacheKeepsNothing) {
  fill();
  make_cold();
  std::vector<std::int64_t> got, all(kColdBatches);
  std::iota(all.begin(), all.end(), 0);
  while (got.size() < all.size()) {
    const auto more = offsets_in(read_when_loaded(std::ssize(got)));
    ASSERT_FALSE(more.empty()) << "at offset " << got.size();
    got.insert(got.end(), more.begin(), more.end());
  }
  EXPECT_EQ(got, all);
  expect_only_loads();
}

TEST_F(CursorTest, AFailedLoadIsAnErrorAndTheNextReadTriesAgain) {
  fill(5'000);
  for (const std::string& path : disk().files())
    if (path.ends_with(".seg") && path.contains(fmt::format("/groups/{}/", host().id().value)))
      disk().make_unreadable(path, 1000, 512);
  make_cold();
  EXPECT_EQ(read_when_loaded(0).error, ErrorCode::kKafkaStorageError);
  EXPECT_TRUE(cursor_at(0).next({kAllBytes}).pending);
  EXPECT_THAT(offsets_in(read_when_loaded(30)), testing::Contains(30));
  expect_only_loads();
}

// The compaction of earlier releases has left rows of empty batches.
TEST_F(CursorTest, PassesAGapAndRemembersIt) {
  World old({.nodes = 3, .small_wal = true});
  old.create_topic("c", 1, 3, {{"cleanup.policy", "compact"}, {"min.compaction.lag.ms", "86400000"}});
  ASSERT_TRUE(old.wait_leader("c", 0));
  const std::size_t leader = old.leader("c", 0).value();
  PartitionHost& compacted = *old.host(leader, "c", 0);
  for (int i = 0; i < 20; ++i) {
    const std::vector<RecordToBuild> records = {{"key", std::string(1000, 'v'), sim::SimClock::kWallStartMs}};
    old.client(leader).call(produce_of("c", 0, build_batch(records)), kProduceVersion);
  }
  compact_in_place(old, leader, "c");
  const auto step = [&](std::size_t bytes) {
    return Cursor(compacted.partition_log(), Offset(0), Isolation::kReadUncommitted).next({bytes});
  };
  const Stretch first = step(1);
  EXPECT_TRUE(first.batches.empty() && first.more && first.skipped_bytes > 0);
  EXPECT_EQ(first.end, Offset(1));
  EXPECT_EQ(step(1).end, Offset(2));
  const Stretch rest = step(kAllBytes);
  EXPECT_THAT(offsets_in(rest), ElementsAre(19));
  EXPECT_FALSE(rest.more);
}

TEST_F(CursorTest, ReadCommittedEndsAtAnOpenTransaction) {
  const auto tell = [&](TransactionEvent::Kind kind) {
    host().tell({.kind = kind, .producer = ProducerId(5), .number = 1}, [](bool) {});
    world.sim().run_for(kSecond / 10);
  };
  produce(1);
  tell(TransactionEvent::Kind::kBegin);
  const RecordToBuild record{.key = {}, .value = "open", .timestamp_ms = sim::SimClock::kWallStartMs};
  host().produce(build_batch({&record, 1}, {ProducerId(5), 0, 0}, kTransactionalBatch), INT64_MAX,
                 [](ProduceResult&& result) { EXPECT_EQ(result.error, ErrorCode::kNone); });
  world.sim().run_for(kSecond / 10);
  EXPECT_THAT(offsets_in(cursor_at(0).next({kAllBytes})), ElementsAre(0, 1));
  const Stretch open = cursor_at(0, Isolation::kReadCommitted).next({kAllBytes});
  EXPECT_THAT(offsets_in(open), ElementsAre(0));
  EXPECT_FALSE(open.more);

  tell(TransactionEvent::Kind::kAbort);
  const Stretch ended = cursor_at(0, Isolation::kReadCommitted).next({kAllBytes});
  const auto with_records = [&](Isolation isolation) {
    std::vector<bool> flags;
    flags.reserve(ended.batches.size());
    for (const Entry& batch : ended.batches)
      flags.push_back(host().partition_log().has_records(
          RecordBatchView::parse(batch.payload.bytes()).value(), isolation));
    return flags;
  };
  EXPECT_THAT(with_records(Isolation::kReadCommitted), ElementsAre(true, false, false));
  EXPECT_THAT(with_records(Isolation::kReadUncommitted), ElementsAre(true, true, false));
}

TEST_F(CursorTest, ListOffsetsFindsTimesOnAColdDisk) {
  fill();
  make_cold();
  const auto listed = [&](std::int64_t time_ms) {
    const auto answer = world.client(0).call(lookup_of(time_ms), 7).topics.at(0).partitions.at(0);
    EXPECT_EQ(answer.error_code, ErrorCode::kNone);
    return answer.offset;
  };
  EXPECT_EQ(listed(time_of(0)), 0);
  EXPECT_EQ(listed(time_of(33) - 1), 33);
  EXPECT_EQ(listed(time_of(kColdBatches)), -1);
  EXPECT_EQ(listed(-3), kColdBatches - 1);
  expect_only_loads();
}

TEST_F(CursorTest, DeletingTheTopicFailsAWaitingLookup) {
  fill();
  make_cold();
  disk().set_sync_delay_us(kSecond, kSecond);
  TestClient client = world.client(0);
  const auto id = client.send(lookup_of(time_of(3)), 7);
  world.sim().run_for(kSecond / 10);
  EXPECT_EQ(client.answers(), 0U);
  ASSERT_TRUE(world.submit(0, metadata::DeleteTopic{world.broker(0).shard(0).cluster().topic("t")->id}));
  EXPECT_EQ(client.receive<kafka::ListOffsetsRequest>(id, 7).topics.at(0).partitions.at(0).error_code,
            ErrorCode::kNotLeaderOrFollower);
}

TEST_F(CursorTest, AShareGroupFindsItsStartAndItsRecordsOnAColdDisk) {
  fill();
  set("share.auto.offset.reset", "by_duration:PT1M");
  set("share.ordered", "true");
  make_cold();
  ShareClient a = member("a");
  const auto got = a.get(a.fetch(1, 10'000));
  const std::int64_t since_ms = host().subscriptions().at("g").since_ms - 60'000;
  const std::int64_t first = (since_ms - time_of(0) + 99) / 100;
  EXPECT_EQ(got, delivered(first, first));
  expect_only_loads();
}

TEST_F(CursorTest, RecordsThatArriveWhileAGroupFindsItsStartAreDelivered) {
  set("share.auto.offset.reset", "latest");
  TestClient producer = world.client(0);
  const auto now_ms = [&] { return world.node(0).clock().wall_ms(); };
  // These are newer than the group, and will be older than the search for its start.
  const std::int64_t since_ms = now_ms();
  for (std::int64_t i = 0; i < kColdBatches; ++i)
    producer.call(produce_of("t", 0, batch_of({std::string(10'000, 'v')}, {}, since_ms + i)),
                  kProduceVersion);
  world.sim().run_for(2 * kSecond);
  make_cold();
  disk().set_sync_delay_us(kSecond / 10, kSecond / 10);
  ASSERT_TRUE(world.submit(
      0, metadata::HoldTopic{"g", world.broker(0).shard(0).cluster().topic("t")->id, since_ms + 9}));
  world.sim().run_for(kSecond / 10);
  producer.call(produce_of("t", 0, batch_of({"late"}, {}, now_ms())), kProduceVersion);
  EXPECT_FALSE(host().share_progress("g"));
  ASSERT_TRUE(world.wait([&] { return host().share_progress("g").has_value(); })) << "no fetch is needed";
  EXPECT_EQ(host().share_start("g"), Offset(10));
  expect_only_loads();
}

TEST_F(CursorTest, AGroupThatCannotReadItsStartSkipsNothingAndTriesAgain) {
  set("share.auto.offset.reset", "latest");
  fill(5'000);
  for (const std::string& path : disk().files())
    if (path.ends_with(".seg") && path.contains(fmt::format("/groups/{}/", host().id().value)))
      disk().make_unreadable(path, 1000, 512);
  make_cold();
  ASSERT_TRUE(world.submit(
      0, metadata::HoldTopic{"g", world.broker(0).shard(0).cluster().topic("t")->id, time_of(0) - 1}));
  world.sim().run_for(2 * kSecond);
  const auto loads = disk().counters().loads;
  world.sim().run_for(5 * kSecond);
  EXPECT_FALSE(host().share_progress("g"));
  EXPECT_THAT(disk().counters().loads - loads, testing::AllOf(testing::Gt(0U), testing::Lt(200U)));
}

TEST_F(CursorTest, ADeadLetterMovesFromAColdDisk) {
  world.create_topic("dlq.out", 1, 1, {{"errors.deadletterqueue.group.enable", "true"}});
  set("errors.deadletterqueue.topic.name", "dlq.out");
  set("errors.deadletterqueue.copy.record.enable", "true");
  fill();
  ShareClient a = member("a");
  ASSERT_EQ(a.get(a.fetch(1)), delivered(0, 0));
  make_cold();
  EXPECT_EQ(a.acknowledge(3, 0, 0), ErrorCode::kNone);
  EXPECT_TRUE(
      world.wait([&] { return host("dlq.out").partition().high_watermark() == Offset(1); }, kSecond / 2));
  expect_only_loads();
}

TEST_F(CursorTest, TheAgeOfABacklogIsReadFromAColdDisk) {
  fill();
  make_cold();
  std::vector<Backlog> found;
  find_backlogs(world.broker(0).shard(0), {{.partition = host().id(), .offset = Offset(7)}},
                [&](std::vector<Backlog> all) { found = std::move(all); });
  ASSERT_TRUE(world.wait([&] { return !found.empty(); }));
  EXPECT_EQ(found[0].messages, kColdBatches - 7);
  EXPECT_NEAR(static_cast<double>(found[0].age_ms),
              static_cast<double>(world.node(0).clock().wall_ms() - time_of(7)), 50);
  expect_only_loads();
}

}  // namespace
}  // namespace kontiki::broker
