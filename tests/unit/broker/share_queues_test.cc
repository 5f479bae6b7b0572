// Queues in a cluster: back-off, dead letters, expiry, delayed records, and what retention keeps for them.

#include "queue_fixture.h"

#include <gmock/gmock.h>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;
using testing::StartsWith;

TEST_F(QueuesTest, BackOffDoublesBlocksNothingAndSurvivesTheLeader) {
  set("share.release.backoff.mode", "exponential");
  set("share.release.backoff.ms", "10000");
  produce(2);
  ShareClient a = member("a");
  EXPECT_EQ(a.get(a.fetch(1)), delivered(0, 0));
  EXPECT_EQ(a.get(a.fetch_and(2, 0, 0)), delivered(1, 1));
  EXPECT_EQ(a.acknowledge(1, 1, 1), ErrorCode::kNone);
  EXPECT_EQ(a.acknowledge(1, 0, 0), ErrorCode::kInvalidRecordState);
  EXPECT_THAT(a.get(a.fetch(1, 7'500)), IsEmpty());
  EXPECT_EQ(a.get(a.fetch(1, 5'000)), delivered(0, 0, 2));
  EXPECT_EQ(a.acknowledge(2, 0, 0), ErrorCode::kNone);
  world.crash(leader());
  ShareClient b = member("b");
  EXPECT_THAT(b.get(b.fetch(1, 15'000)), IsEmpty());
  EXPECT_EQ(b.get(b.fetch(1, 10'000)), delivered(0, 0, 3));
}

TEST_F(QueuesTest, RejectedAndUsedUpRecordsBecomeDeadLetters) {
  set("errors.deadletterqueue.topic.name", kOut);
  set("errors.deadletterqueue.copy.record.enable", "false");
  set("share.delivery.count.limit", "2");
  send({record("a"), record("b", "trace", "7")});
  ShareClient a = member("a");
  EXPECT_EQ(a.get(a.fetch()), delivered(0, 1));
  EXPECT_EQ(a.acknowledge(3, 0, 0), ErrorCode::kNone);
  use_dead_letters();
  EXPECT_EQ(a.get(a.fetch_and(2, 1, 1)), delivered(1, 1, 2));
  run(6);  // the lock ends
  EXPECT_THAT(moved(), ElementsAre(letter("null", 0, 1, "rejected"),
                                   letter("b trace=7", 1, 2, "delivery limit reached")));
  EXPECT_EQ(host().share_progress("g")->lag, 0);
}

TEST_F(QueuesTest, ADeadLetterWaitsForItsTopicAndHoldsBackRetention) {
  use_dead_letters();
  set_topic("retention.ms", "1000");
  delete_out();
  send({record("a"), record("b")});
  ShareClient a = member("a");
  EXPECT_EQ(a.get(a.fetch(1)), delivered(0, 0));
  EXPECT_EQ(a.get(a.fetch_and(3, 0, 0)), delivered(1, 1));
  EXPECT_EQ(a.acknowledge(1, 1, 1), ErrorCode::kNone);
  run(400);
  restart_all();
  create_out();
  run(2);
  EXPECT_THAT(moved(), ElementsAre(letter("a", 0, 1, "rejected")));
  run(400);
  EXPECT_EQ(host().log_start(), Offset(2));
}

TEST_F(QueuesTest, TheBrokersMayCreateTheTopicForDeadLetters) {
  const std::string topic = "errors.deadletterqueue.topic.name";
  delete_out();
  EXPECT_EQ(alter(kGroups, topic, kOut), ErrorCode::kInvalidConfig);
  ASSERT_EQ(alter(kBrokers, "errors.deadletterqueue.auto.create.topics.enable", "true"), ErrorCode::kNone);
  EXPECT_EQ(alter(kGroups, topic, "dlq.no name"), ErrorCode::kInvalidConfig);
  EXPECT_EQ(alter(kGroups, topic, "other"), ErrorCode::kInvalidConfig);
  set(topic, kOut);
  set("errors.deadletterqueue.copy.record.enable", "false");
  EXPECT_EQ(world.broker(0).shard(0).cluster().topic(kOut), nullptr) << "no letter needs it yet";
  send({record("a")});
  ShareClient a = member("a");
  EXPECT_EQ(a.get(a.fetch()), delivered(0, 0));
  EXPECT_EQ(a.acknowledge(3, 0, 0), ErrorCode::kNone);
  run(3);
  EXPECT_THAT(moved(), ElementsAre(letter("null", 0, 1, "rejected")));
}

TEST_F(QueuesTest, TheBrokersBoundTheBackOff) {
  set("share.release.backoff.mode", "fixed");
  set("share.release.backoff.ms", "50000");
  ASSERT_EQ(alter(kBrokers, "group.share.max.release.backoff.ms", "3000"), ErrorCode::kNone);
  EXPECT_EQ(alter(kGroups, "share.release.backoff.ms", "3001"), ErrorCode::kInvalidConfig);
  EXPECT_EQ(alter(kGroups, "share.release.backoff.max.ms", "3001"), ErrorCode::kInvalidConfig);
  produce(1);
  ShareClient a = member("a");
  EXPECT_EQ(a.get(a.fetch()), delivered(0, 0));
  EXPECT_THAT(a.get(a.fetch_and(2, 0, 0)), IsEmpty());
  EXPECT_EQ(a.get(a.fetch(1, 3'500)), delivered(0, 0, 2));
}

TEST_F(QueuesTest, ExpiredRecordsAreSkippedOrBecomeDeadLetters) {
  set_topic("record.ttl.enable", "true");
  send({record("a"), record("b", "ttl", "500"), record("c", "ttl", "60000")});
  run(1);
  ShareClient a = member("a");
  EXPECT_THAT(a.get(a.fetch()), ElementsAre(std::pair(0, 1), std::pair(2, 1)));
  use_dead_letters();
  send({record("d", "ttl", "500")});
  run(1);
  EXPECT_THAT(a.get(a.fetch(1, 500)), IsEmpty());
  EXPECT_THAT(moved(), ElementsAre(letter("d ttl=500", 3, 0, "expired")));
}

TEST_F(QueuesTest, RetentionStopsAtUnfinishedRecords) {
  set_topic("retention.ms", "1000");
  set_topic("retention.unfinished", "true");
  for (int i = 0; i < 3; ++i) send({record("v")});
  run(400);
  ShareClient a = member("a");
  EXPECT_EQ(a.get(a.fetch(1)), delivered(0, 0));
  EXPECT_EQ(a.acknowledge(1, 0, 0), ErrorCode::kNone);
  run(130);
  for (std::size_t i = 0; i < world.size(); ++i) EXPECT_EQ(world.host(i, "t", 0)->log_start(), Offset(1));
}

class QueueInSegmentsTest : public ShareGroupsTest {
 protected:
  QueueInSegmentsTest() : ShareGroupsTest({.small_wal = true}) {}
};

TEST_F(QueueInSegmentsTest, RetentionBySizeStopsAtUnfinishedRecords) {
  ASSERT_TRUE(world.submit(
      0, metadata::SetTopicConfigs{
             world.broker(0).shard(0).cluster().topic("t")->id,
             {{"retention.bytes", "0"}, {"segment.bytes", "1048576"}, {"retention.unfinished", "true"}},
             {}}));
  for (int i = 0; i < 100; ++i)
    world.client(0).call(produce_of("t", 0, batch_of({std::string(50'000, 'v')})), kProduceVersion);
  ShareClient a = member("a");
  for (int first = 0; first < 50; first += 10)
    EXPECT_EQ(a.get(a.fetch(10, 1'000)), delivered(first, first + 9));
  EXPECT_EQ(a.acknowledge(1, 0, 49), ErrorCode::kNone);
  world.sim().run_for(400 * kSecond);
  EXPECT_GT(world.host(0, "t", 0)->log_start(), Offset(0));
  EXPECT_LE(world.host(0, "t", 0)->log_start(), Offset(50));
}

TEST_F(QueueInSegmentsTest, SizesCountCommandsAndRetentionDoesNot) {
  ASSERT_TRUE(
      world.submit(0, metadata::SetTopicConfigs{world.broker(0).shard(0).cluster().topic("t")->id,
                                                {{"retention.bytes", "300000"}, {"segment.bytes", "1048576"}},
                                                {}}));
  const multiraft::Proposal command{.kind = EntryKind::kCommand,
                                    .payload = partition::encode(share::Change{
                                        std::string(1000, 'g'), share::Change::Kind::kForget, {}, {}, {}})};
  for (int i = 0; i < 20; ++i) {
    world.client(0).call(produce_of("t", 0, batch_of({std::string(10'000, 'v')})), kProduceVersion);
    ASSERT_TRUE(world.host(0, "t", 0)->replica()->propose(std::vector(250, command)));
  }
  for (int start = 0; start < 2; ++start) {
    world.sim().run_for(400 * kSecond);
    EXPECT_EQ(world.host(0, "t", 0)->log_start(), Offset(0));
    EXPECT_GT(world.host(0, "t", 0)->replica()->size_bytes(), 20 * 250 * command.payload.size());
    world.crash(0);
    world.start(0);
  }
}

TEST_F(QueueInSegmentsTest, AReadStopsInALongRunOfCommands) {
  multiraft::Replica& replica = *world.host(0, "t", 0)->replica();
  const multiraft::Proposal command{.kind = EntryKind::kCommand,
                                    .payload = partition::encode(partition::ExpireProducers{})};
  produce(1);
  ASSERT_TRUE(replica.propose(std::vector(5'000, command)));
  produce(1);
  EXPECT_EQ(replica.read_from_offset(Offset(0), 1u << 20).value().size(), 1u);
  for (int i = 0; i < 30; ++i) produce(5'000);  // the commands go into a segment
  world.sim().run_for(2 * kSecond);
  EXPECT_EQ(replica.read_from_offset(Offset(0), 1u << 20).value().size(), 1u);
  EXPECT_EQ(replica.read_from_offset(Offset(1), 1).value().at(0).header.base_offset, Offset(1));
}

TEST_F(QueuesTest, FinishedRecordsExpireSooner) {
  set_topic("retention.finished.ms", "1000");
  for (int i = 0; i < 10; ++i) send({record("v")});
  ShareClient a = member("a");
  EXPECT_EQ(a.get(a.fetch(9)), delivered(0, 8));
  EXPECT_EQ(a.acknowledge(1, 0, 8), ErrorCode::kNone);
  run(400);
  EXPECT_EQ(host().log_start(), Offset(9));
}

TEST_F(QueuesTest, DelayedRecordsComeByDueTimeThenArrival) {
  set_topic("delivery.topic", kOut);
  const std::string due = std::to_string(now_ms() + 3'000);
  const Slice plain = batch_from(std::vector{record("d", kDelay, "5000"), record("b", kTime, due),
                                             record("c", kTime, due), record("a")});
  const RecordBatchView view = *RecordBatchView::parse(plain.bytes());
  EXPECT_EQ(
      try_send(with_records(view, kafka::compress(Codec::kZstd, view.records())->bytes(), 4, Codec::kZstd))
          .error_code,
      ErrorCode::kNone);
  run(2);
  EXPECT_THAT(moved(), ElementsAre("a"));
  run(2);
  EXPECT_THAT(moved(), SizeIs(3));
  run(2);
  EXPECT_THAT(moved(), ElementsAre("a", "b x-opt-delivery-time=" + due, StartsWith("c"),
                                   testing::MatchesRegex("d x-opt-delivery-time=[0-9]+")));
}

TEST_F(QueuesTest, AClockThatJumpsAheadDeliversNothingEarly) {
  constexpr std::int64_t kHourMs = 3'600'000;
  set_topic("delivery.topic", kOut);
  send({record("a", kDelay, "30000")});
  run(1);
  world.node(leader()).clock().jump_wall_ms(kHourMs);
  send({record("b", kDelay, "15000")});
  run(10);
  EXPECT_THAT(moved(), IsEmpty());
  world.node(leader()).clock().jump_wall_ms(-kHourMs);
  run(20);
  EXPECT_THAT(moved(), SizeIs(2));
}

// The folders are new the first time, and remember a settled time the second time.
TEST_F(QueuesTest, AClockThatIsDaysAheadAtAStartDeliversNothingEarly) {
  constexpr std::int64_t kOneDayMs = 86'400'000;
  const auto jump = [&](std::int64_t ms) {
    for (std::size_t i = 0; i < world.size(); ++i) world.node(i).clock().jump_wall_ms(ms);
  };
  set_topic("delivery.topic", kOut);
  send({record("a", kTime, std::to_string(now_ms() + kOneDayMs))});
  run(1);
  for (int start = 0; start < 2; ++start) {
    for (std::size_t i = 0; i < world.size(); ++i) world.crash(i);
    jump(2 * kOneDayMs);
    for (std::size_t i = 0; i < world.size(); ++i) world.start(i);
    run(200);
    jump(-2 * kOneDayMs);
    run(700);
    EXPECT_THAT(moved(), IsEmpty()) << start;
  }
}

TEST_F(QueuesTest, AfterAShortStopRecordsAreOnTimeAgainInSeconds) {
  set_topic("delivery.topic", kOut);
  for (std::size_t start = 1; start <= 2; ++start) {
    send({record("a", kDelay, "30000")});
    run(1);
    for (std::size_t i = 0; i < world.size(); ++i) world.crash(i);
    run(60);
    for (std::size_t i = 0; i < world.size(); ++i) world.start(i);
    run(15);
    EXPECT_THAT(moved(), SizeIs(start));
    run(700);
  }
}

TEST_F(QueuesTest, ADelayOutlastsTheRetentionOfBothTopics) {
  set_topic("delivery.topic", kOut);
  set_topic("retention.ms", "1000");
  set_topic("retention.ms", "300000", kOut);
  send({record("a", kDelay, "500000")});
  run(400);
  restart_all();
  run(350);
  EXPECT_THAT(moved(), SizeIs(1));
  EXPECT_EQ(host().log_start(), Offset(1));
}

TEST_F(QueuesTest, TheNextLeaderRepeatsAPlanAndTheTargetDropsTheRepeat) {
  set_topic("delivery.topic", kOut);
  host(kOut).replica()->transfer_leader(World::node_id(other_than(leader())));
  world.sim().run_for(kSecond / 10);
  PartitionHost& out = host(kOut);
  ASSERT_NE(*world.leader(kOut, 0), leader());
  send({record("a")});
  ASSERT_TRUE(world.wait([&] { return out.partition().high_watermark() == Offset(1); }));
  world.crash(leader());
  EXPECT_THAT(host().partition().moves().plans(), SizeIs(1));
  run(5);
  EXPECT_THAT(host().partition().moves().plans(), IsEmpty());
  EXPECT_THAT(moved(), ElementsAre("a"));
}

TEST_F(QueuesTest, ACutOffLeaderMovesNothing) {
  world.create_topic("local", 1, 1);
  ASSERT_EQ(*world.leader("local", 0), leader());
  set_topic("delivery.topic", "local");
  send({record("a", kDelay, "1050")});
  run(1);
  world.cut_off(leader());
  run(3);
  EXPECT_EQ(host("local").partition().high_watermark(), Offset(0));
}

TEST_F(QueuesTest, AnOpenPlanFollowsATargetThatIsMadeAnew) {
  delete_out();
  ASSERT_TRUE(world.submit(0, metadata::CreateTopic{.name = kOut,
                                                    .id = Uuid::random(world.sim().prng()),
                                                    .configs = {},
                                                    .partitions = {{World::node_id(2)}}}));
  set_topic("delivery.topic", kOut);
  world.crash(2);
  send({record("a")});
  run(3);
  EXPECT_THAT(host().partition().moves().plans(), SizeIs(1));
  delete_out();
  world.create_topic(kOut, 1, 2);
  run(3);
  EXPECT_THAT(moved(), ElementsAre("a"));
}

// The target is ahead of a source that was put back from a copy.
TEST_F(QueuesTest, ATargetTakesEachPlanOnceAndASourceOvertakesItsNumber) {
  const Slice old = batch_from(std::vector{record("old")}, partition::move_stamp(host().id(), 5'000'000'000));
  EXPECT_EQ(try_send(old).error_code, ErrorCode::kInvalidRecord) << "no client may write it";
  for (int attempt = 0; attempt < 2; ++attempt) host(kOut).take_moved(old, [](MoveAnswer) {});
  set_topic("delivery.topic", kOut);
  send({record("new")});
  run(1);
  EXPECT_THAT(moved(), ElementsAre("old", "new"));
}

TEST_F(QueuesTest, OnlyCommittedTransactionsAreCopied) {
  using enum TransactionEvent::Kind;
  set_topic("delivery.topic", kOut);
  const auto tell = [&](TransactionEvent::Kind kind, std::int64_t producer) {
    host().tell({.kind = kind, .producer = ProducerId(producer), .number = 1},
                [](bool told) { EXPECT_TRUE(told); });
    run(1);
  };
  for (const std::int64_t producer : {1, 2}) {
    tell(kBegin, producer);
    host().produce(batch_from(std::vector{record(std::to_string(producer))}, {ProducerId(producer), 0, 0},
                              kTransactionalBatch),
                   INT64_MAX, [](const ProduceResult& result) { EXPECT_EQ(result.error, ErrorCode::kNone); });
  }
  tell(kAbort, 1);
  EXPECT_THAT(moved(), IsEmpty());
  tell(kCommit, 2);
  EXPECT_THAT(moved(), ElementsAre("2"));
}

TEST_F(QueuesTest, AMillionRecordsWaitAtMostAndDeletedOnesAreNotCopied) {
  set_topic("delivery.topic", kOut);
  const Slice batch = batch_from(std::vector(20'000, record("", kDelay, "60000")));
  for (int i = 0; i < 50; ++i) ASSERT_EQ(try_send(batch).error_code, ErrorCode::kNone);
  EXPECT_EQ(try_send(batch_of({"v"})).error_code, ErrorCode::kNotEnoughReplicas);
  host().delete_records(Offset(950'000), world.sim().now_us() + kSecond, [](ErrorCode, Offset) {});
  run(65);
  EXPECT_EQ(host(kOut).partition().high_watermark(), Offset(50'000));
  send({record("v")});
}

TEST_F(QueuesTest, BadHeadersAndTargetsAreRefusedWithAReason) {
  EXPECT_THAT(try_set(2, "t", "delivery.topic", "t"), HasSubstr("another topic"));
  EXPECT_THAT(try_set(2, "t", "delivery.topic", "none"), HasSubstr("create it first"));
  EXPECT_THAT(try_set(2, "t", "delivery.topic", "__consumer_offsets"), HasSubstr("internal"));
  set_topic("delivery.topic", kOut);
  EXPECT_THAT(try_set(2, kOut, "delivery.topic", "t"), HasSubstr("has a delivery.topic itself"));
  EXPECT_THAT(try_set(32, "g", "errors.deadletterqueue.topic.name", "t"), HasSubstr("must begin with"));
  set_topic("errors.deadletterqueue.group.enable", "false", kOut);
  EXPECT_THAT(try_set(32, "g", "errors.deadletterqueue.topic.name", kOut),
              HasSubstr("takes no dead letters"));
  const auto refused = try_send(batch_from(std::vector{record("a"), record("b", kDelay, "soon")}));
  EXPECT_EQ(refused.error_code, ErrorCode::kInvalidRecord);
  EXPECT_EQ(refused.record_errors.at(0).batch_index, 1);
}

}  // namespace
}  // namespace kontiki::broker
