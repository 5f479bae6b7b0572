// A consumer with a rack reads committed records from a follower in that rack, and goes back to the leader when the
// follower cannot serve it.

#include "broker/replicas/partition_host.h"
#include "broker/replicas/replicas.h"
#include "multiraft/shard_parts.h"
#include "world.h"

#include <gmock/gmock.h>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using testing::ElementsAre;
using testing::IsEmpty;

// Broker 0 leads t-0, and the consumer is in the rack of broker 1.
class NearestReplicaTest : public testing::Test {
 protected:
  using Fetched = kafka::FetchResponse::Partition;
  static constexpr std::size_t kLeader = 0, kNear = 1, kFar = 2;
  static constexpr std::int32_t kLongMs = 20'000;

  explicit NearestReplicaTest(World::Options options = {.nodes = 3, .shards = 2, .racks = 3})
      : world(std::move(options)) {
    world.create_topic("t", 1, 3);
    world.sim().run_for(5 * kSecond);  // until the leaders have settled
    EXPECT_EQ(world.leader("t", 0), kLeader);
  }
  static std::int32_t id_of(std::size_t broker) { return World::node_id(broker).value; }
  static kafka::FetchRequest from_rack(std::int64_t offset, std::int32_t wait_ms = 0,
                                       std::size_t rack = kNear) {
    kafka::FetchRequest request = fetch_of("t", 0, offset, wait_ms);
    request.rack_id = sim::BrokerCluster::rack(rack);
    return request;
  }
  PartitionHost& host_at(std::size_t broker) { return *world.host(broker, "t", 0); }
  Fetched ask(std::size_t broker, const kafka::FetchRequest& request) {
    return only(world.client(broker).call(request, kFetchVersion));
  }
  void store(const Slice& batch, std::size_t broker = kLeader) {
    EXPECT_EQ(only(world.client(broker).call(produce_of("t", 0, batch), kProduceVersion)).error_code,
              ErrorCode::kNone);
    world.sim().run_for(100'000);
  }
  void store(const std::string& value) { store(batch_of({value})); }
  static void expect_sent_to(const Fetched& answer, std::size_t broker) {
    EXPECT_EQ(answer.error_code, ErrorCode::kNone);
    EXPECT_EQ(answer.preferred_read_replica, id_of(broker));
    EXPECT_THAT(values_of(answer), IsEmpty());
  }
  static void expect_served(const Fetched& answer, const std::vector<std::string>& values) {
    EXPECT_EQ(answer.error_code, ErrorCode::kNone);
    EXPECT_EQ(answer.preferred_read_replica, -1);
    EXPECT_EQ(values_of(answer), values);
  }
  // The answer to a fetch that waits at the follower while `event` happens.
  template <class Event>
  Fetched answer_after(std::int64_t offset, Event event, std::int64_t within_us) {
    TestClient consumer = world.client(kNear);
    const auto id = consumer.send(from_rack(offset, kLongMs), kFetchVersion);
    world.sim().run_for(kSecond);
    EXPECT_EQ(consumer.answers(), 0u);
    event();
    const auto answer = consumer.try_receive<kafka::FetchRequest>(id, kFetchVersion, within_us);
    return only(answer.value_or(kafka::FetchResponse{}));
  }

  World world;
};

TEST_F(NearestReplicaTest, AFollowerThatStopsSendsItsConsumersToTheLeaderFirst) {
  store("a");
  TestClient waiting = world.client(kNear), busy = world.client(kNear), sent_there = world.client(kNear);
  expect_served(only(busy.call(from_rack(0), kFetchVersion)), {"a"});
  const auto id = waiting.send(from_rack(1, kLongMs), kFetchVersion);
  expect_sent_to(ask(kLeader, from_rack(1)), kNear);
  bool has_stopped = false;
  world.broker(kNear).shard(0).executor().post(
      [&] { world.broker(kNear).stop([&] { has_stopped = true; }); });
  expect_sent_to(only(waiting.receive<kafka::FetchRequest>(id, kFetchVersion)), kLeader);
  expect_sent_to(only(sent_there.call(from_rack(1, kLongMs), kFetchVersion)), kLeader);
  world.sim().run_for(3 * kSecond);
  expect_served(ask(kLeader, from_rack(0)), {"a"});
  expect_sent_to(only(busy.call(from_rack(1, kLongMs), kFetchVersion)), kLeader);
  world.sim().run_for(kSecond);
  EXPECT_TRUE(has_stopped);
  world.crash(kNear);
}

TEST_F(NearestReplicaTest, AConsumerThatFetchesNoMoreDelaysAStopByFiveSeconds) {
  store("a");
  TestClient idle = world.client(kNear);
  expect_served(only(idle.call(from_rack(0), kFetchVersion)), {"a"});
  for (const auto& [broker, seconds] : {std::pair(kNear, 5), std::pair(kFar, 0)}) {
    const std::int64_t since_us = world.sim().now_us();
    EXPECT_TRUE(world.stop(broker));
    EXPECT_EQ((world.sim().now_us() - since_us) / kSecond, seconds);
  }
}

TEST_F(NearestReplicaTest, TheLeaderNamesTheFollowerAtOnceAndTheFollowerServes) {
  store("a");
  for (const std::int64_t offset : {0, 1}) {
    const std::int64_t asked_us = world.sim().now_us();
    expect_sent_to(ask(kLeader, from_rack(offset, kLongMs)), kNear);
    EXPECT_LT(world.sim().now_us() - asked_us, 20'000);
  }
  const Fetched served = ask(kNear, from_rack(0));
  expect_served(served, {"a"});
  EXPECT_EQ(served.high_watermark, 1);
  EXPECT_EQ(served.log_start_offset, 0);
}

TEST_F(NearestReplicaTest, OtherConsumersReadFromTheLeader) {
  store("a");
  for (const auto& request : {fetch_of("t", 0, 0), from_rack(0, 0, kLeader), from_rack(0, 0, 7)})
    expect_served(ask(kLeader, request), {"a"});
  EXPECT_EQ(ask(kNear, fetch_of("t", 0, 0)).error_code, ErrorCode::kNotLeaderOrFollower);
  expect_sent_to(ask(kFar, from_rack(0)), kLeader);
}

TEST_F(NearestReplicaTest, ASessionReportsTheMoveThoughNothingElseHasChanged) {
  kafka::FetchRequest request = fetch_of("t", 0, 0);
  request.session_epoch = 0;
  TestClient consumer = world.client(kLeader);
  const std::int32_t session = consumer.call(request, kFetchVersion).session_id;
  request = from_rack(0);
  request.topics.clear();
  request.session_id = session;
  request.session_epoch = 1;
  expect_sent_to(only(consumer.call(request, kFetchVersion)), kNear);
}

TEST_F(NearestReplicaTest, AFollowerHidesRecordsThatAreNotCommitted) {
  store("a");
  for (const std::size_t broker : {kLeader, kFar}) world.node(broker).disk().hold_syncs();
  TestClient producer = world.client(kLeader);
  producer.send(produce_of("t", 0, batch_of({"b"})), kProduceVersion);
  ASSERT_TRUE(world.wait([&] { return host_at(kNear).replica()->next_offset() == Offset(2); }));
  const Fetched served = ask(kNear, from_rack(0));
  expect_served(served, {"a"});
  EXPECT_EQ(served.high_watermark, 1);
  expect_served(answer_after(1, [&] { world.node(kFar).disk().release_syncs(); }, 20'000), {"b"});
}

TEST_F(NearestReplicaTest, ReadCommittedStopsAtAnOpenTransactionAndNamesAnAbortedOne) {
  const auto tell = [&](TransactionEvent::Kind kind) {
    host_at(kLeader).tell({.kind = kind, .producer = ProducerId(5), .number = 1}, [](bool) {});
    world.sim().run_for(100'000);
  };
  store("a");
  tell(TransactionEvent::Kind::kBegin);
  const RecordToBuild record{.key = {}, .value = "open", .timestamp_ms = sim::SimClock::kWallStartMs};
  store(build_batch({&record, 1}, {ProducerId(5), 0, 0}, kTransactionalBatch));
  expect_served(ask(kNear, from_rack(0)), {"a", "open"});

  kafka::FetchRequest committed = from_rack(0);
  committed.isolation_level = 1;
  const Fetched open = ask(kNear, committed);
  expect_served(open, {"a"});
  EXPECT_EQ(open.last_stable_offset, 1);

  tell(TransactionEvent::Kind::kAbort);
  const Fetched aborted = ask(kNear, committed);
  EXPECT_EQ(aborted.last_stable_offset, 3);
  EXPECT_THAT(aborted.aborted_transactions,
              testing::Optional(ElementsAre(kafka::FetchResponse::AbortedTransaction{5, 1})));
}

TEST_F(NearestReplicaTest, AnOffsetBelowTheFollowersStartStaysWithTheLeader) {
  store("a");
  const LogStart start{host_at(kNear).replica()->applied(), host_at(kNear).replica()->term(), Offset(1)};
  store("b");
  host_at(kNear).log_start_moved(start);  // as after its own retention
  expect_sent_to(ask(kNear, from_rack(0)), kLeader);
  expect_served(ask(kLeader, from_rack(0)), {"a", "b"});
  expect_sent_to(ask(kLeader, from_rack(1)), kNear);
}

TEST_F(NearestReplicaTest, OnlyTheLeaderCallsAnOffsetOutOfRange) {
  store("a");
  const std::int64_t asked_us = world.sim().now_us();
  expect_sent_to(ask(kNear, from_rack(99, 500)), kLeader);
  EXPECT_GE(world.sim().now_us() - asked_us, 500'000) << "the records might have been on their way";
  expect_sent_to(ask(kNear, from_rack(-5)), kLeader);
  EXPECT_EQ(ask(kLeader, from_rack(99)).error_code, ErrorCode::kOffsetOutOfRange);

  kafka::FetchRequest diverged = from_rack(1);
  diverged.topics[0].partitions[0].last_fetched_epoch = 77;
  expect_sent_to(ask(kNear, diverged), kLeader);
}

TEST_F(NearestReplicaTest, AWaitingFetchGetsEachRecordWithoutATick) {
  TestClient producer = world.client(kLeader), consumer = world.client(kNear);
  // More commits than the follower asks for at a time.
  for (std::int64_t offset = 0; offset < 1100; ++offset) {
    const auto id = consumer.send(from_rack(offset, kLongMs), kFetchVersion);
    producer.call(produce_of("t", 0, batch_of({"v"})), kProduceVersion);
    const auto answer = consumer.try_receive<kafka::FetchRequest>(id, kFetchVersion, 5'000);
    ASSERT_THAT(values_of(only(answer.value_or(kafka::FetchResponse{}))), ElementsAre("v")) << offset;
  }
}

TEST_F(NearestReplicaTest, AQuietPartitionHasNoTimerAndMakesNoCalls) {
  store("a");
  ask(kNear, from_rack(1, 500));
  TestClient consumer = world.client(kNear);
  for (int i = 0; i < 10; ++i) {
    consumer.send(from_rack(1, 500), kFetchVersion);
    const auto is_busy = [&](std::size_t broker) {
      ShardContext& shard = host_at(broker).shard();
      return host_at(broker).replica()->core().needs_tick() || shard.replicas().rack_calls() != 0;
    };
    EXPECT_FALSE(world.wait([&] { return is_busy(kLeader) || is_busy(kNear); }, kSecond));
  }
  EXPECT_EQ(consumer.answers(), 10u);
}

TEST_F(NearestReplicaTest, AFollowerThatLosesItsLeaderEndsTheWaitingFetches) {
  store("a");
  EXPECT_EQ(answer_after(
                1, [&] { world.cut_off(kNear); }, 2 * kSecond)
                .error_code,
            ErrorCode::kNotLeaderOrFollower);
  expect_served(ask(kLeader, from_rack(0)), {"a"});
  world.sim().network().heal_all();
  world.sim().run_for(10 * kSecond);
  expect_sent_to(ask(kLeader, from_rack(0)), kNear);
}

TEST_F(NearestReplicaTest, AFollowerNamesNoLeaderThatItHasLost) {
  const auto lose = [&] {
    host_at(kNear).shard().raft().parts().links.set_link(host_at(kLeader).shard().node().options().self_slot,
                                                         false);
  };
  const Fetched answer = answer_after(0, lose, 10'000);
  EXPECT_EQ(answer.error_code, ErrorCode::kNotLeaderOrFollower);
  EXPECT_EQ(answer.preferred_read_replica, -1);
}

TEST_F(NearestReplicaTest, TheLeaderServesWhileTheFollowerDoesNotAnswer) {
  store("a");
  world.cut_off(kNear);
  expect_served(ask(kLeader, from_rack(0)), {"a"});
}

TEST_F(NearestReplicaTest, AFollowerWithAFullDiskSendsItsConsumersBack) {
  const auto fill = [&] {
    for (const std::size_t broker : {kLeader, kNear})
      host_at(broker).shard().raft().parts().rooms.set(World::node_id(kNear), multiraft::DiskRoom::kNone);
    store("a");
  };
  expect_sent_to(answer_after(0, fill, kSecond), kLeader);
  expect_served(ask(kLeader, from_rack(0)), {"a"});
}

TEST_F(NearestReplicaTest, AFollowerWhoseStateIsAheadOfItsLogServesNothing) {
  store("a");
  Index& applied = host_at(kNear).replica()->state.applied;
  applied = applied + 1;  // as after a leader's snapshot
  expect_sent_to(ask(kNear, from_rack(0)), kLeader);
  expect_served(ask(kLeader, from_rack(0)), {"a"});
}

TEST_F(NearestReplicaTest, ANewLeaderFencesTheOldEpochAndSendsCommitsAtOnceToo) {
  store("a");
  kafka::FetchRequest request = from_rack(0);
  std::int32_t& epoch = request.topics[0].partitions[0].current_leader_epoch;
  epoch = leader_epoch_of(host_at(kLeader).replica()->term());
  expect_served(ask(kNear, request), {"a"});
  ASSERT_TRUE(host_at(kLeader).replica()->transfer_leader(World::node_id(kFar)));
  world.sim().run_for(kSecond);

  const Fetched fenced = ask(kNear, request);
  EXPECT_EQ(fenced.error_code, ErrorCode::kFencedLeaderEpoch);
  EXPECT_EQ(fenced.current_leader.leader_id, id_of(kFar));
  epoch = fenced.current_leader.leader_epoch;
  expect_sent_to(ask(kFar, request), kNear);
  expect_served(ask(kNear, request), {"a"});
  const auto produce = [&] { world.client(kFar).call(produce_of("t", 0, batch_of({"b"})), kProduceVersion); };
  expect_served(answer_after(1, produce, 5'000), {"b"});
}

TEST_F(NearestReplicaTest, OneFetchMovesAllItsPartitionsWithoutAnError) {
  constexpr std::int32_t kPartitions = 12;
  world.create_topic("wide", kPartitions, 3);
  world.sim().run_for(kSecond);
  kafka::FetchRequest request = from_rack(0, kLongMs);
  request.topics[0].topic = "wide";
  request.topics[0].partitions.clear();
  for (std::int32_t p = 0; p < kPartitions; p += 3)
    request.topics[0].partitions.push_back({.partition = p, .partition_max_bytes = 1000});
  const auto answer = world.client(kLeader).call(request, kFetchVersion);
  ASSERT_EQ(answer.responses.at(0).partitions.size(), 4u);
  for (const Fetched& partition : answer.responses.at(0).partitions) expect_sent_to(partition, kNear);
}

struct NearestReplicaOfFourTest : NearestReplicaTest {
  NearestReplicaOfFourTest() : NearestReplicaTest({.nodes = 4, .racks = 4}) {}
};

TEST_F(NearestReplicaOfFourTest, AReplicaThatHasMovedAwaySendsItsConsumersBack) {
  store("a");
  const metadata::ReassignPartition move{
      .id = world.broker(0).shard(0).cluster().topic("t")->id,
      .partition = 0,
      .target = {World::node_id(kLeader), World::node_id(kFar), World::node_id(3)}};
  expect_sent_to(answer_after(1, [&] { EXPECT_TRUE(world.submit(0, move)); }, 10 * kSecond), kLeader);
  ASSERT_TRUE(world.wait([&] { return world.host(kNear, "t", 0) == nullptr; }));
  expect_sent_to(ask(kNear, from_rack(0)), kLeader);
  expect_served(ask(kLeader, from_rack(0)), {"a"});
  expect_sent_to(ask(kLeader, from_rack(0, 0, 3)), 3);
}

}  // namespace
}  // namespace kontiki::broker
