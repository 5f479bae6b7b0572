// The batches of an idempotent producer stand once and in order, whichever leaders they come to, and no
// broker gives an answer that would make the producer send them again under another name, or give up.

#include "broker/replicas/partition_host.h"
#include "world.h"

#include <gtest/gtest.h>

#include <utility>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;

constexpr ProducerId kProducer(9);

ErrorCode send(World& world, std::size_t broker, std::int32_t sequence, ProducerId producer = kProducer,
               std::int16_t epoch = 0) {
  TestClient client = world.client(broker);
  const Slice batch = batch_of({"x"}, {producer, epoch, sequence});
  return only(client.call(produce_of("t", 0, batch), 9)).error_code;
}

// Whether the broker refuses the batch also when it would judge one that merely lacks an earlier one.
bool waits_for_earlier(World& world, std::size_t broker, std::int32_t sequence,
                       ProducerId producer = kProducer) {
  const bool at_first = send(world, broker, sequence, producer) == ErrorCode::kNotLeaderOrFollower;
  world.sim().run_for(kSecond / 2);
  return at_first && send(world, broker, sequence, producer) == ErrorCode::kNotLeaderOrFollower;
}

// Tells `from` to hand the lead of the partition to `to`; false if it does not lead, or thinks `to` dead.
bool transfer(World& world, std::size_t from, std::size_t to) {
  const LogId log_id = world.group("t", 0);
  Broker& broker = world.broker(from);
  return broker.shard(broker.node().shard_of(log_id))
      .host(log_id)
      ->replica()
      ->transfer_leader(World::node_id(to));
}

// The next batch of a producer comes to a leader that was replaced and does not know it: it must not be told
// that batches are missing, which the leader of now has.
TEST(ProducerOrder, ALeaderThatIsCutOffDoesNotJudgeSequences) {
  World world(kThree);
  world.create_topic("t", 1, 3);
  const std::size_t old = *world.leader("t", 0);
  TestClient client = world.client(old);
  EXPECT_EQ(only(client.call(produce_of("t", 0, batch_of({"a"}, {ProducerId(9), 0, 0})), 9)).base_offset, 0);
  const Slice later = batch_of({"c"}, {ProducerId(9), 0, 2});
  EXPECT_EQ(only(client.call(produce_of("t", 0, later), 9)).error_code, ErrorCode::kOutOfOrderSequenceNumber);
  world.cut_off(old);
  EXPECT_EQ(only(client.call(produce_of("t", 0, later), 9)).error_code, ErrorCode::kNotLeaderOrFollower);
}

// Two batches on their way when a broker begins to lead: what was refused must not be overtaken.
TEST(ProducerOrder, ABrokerThatBeginsToLeadTakesNoBatchBehindOneThatItRefused) {
  World world(kThree);
  world.create_topic("t", 1, 3);
  const std::size_t old = *world.leader("t", 0);
  const auto refused_by_others = [&](std::int32_t sequence) {
    for (std::size_t i = 0; i < 3; ++i)
      if (i != old && send(world, i, sequence) != ErrorCode::kNotLeaderOrFollower) return false;
    return true;
  };
  EXPECT_TRUE(refused_by_others(0) && refused_by_others(1));
  // It comes again in time, and the one behind it when the first refusal alone would be forgotten.
  world.sim().run_for(20 * kSecond);
  EXPECT_TRUE(refused_by_others(0));
  world.sim().run_for(15 * kSecond);
  EXPECT_TRUE(refused_by_others(1));
  world.crash(old);
  ASSERT_TRUE(world.wait_leader("t", 0));
  const std::size_t next = *world.leader("t", 0);
  EXPECT_TRUE(waits_for_earlier(world, next, 1)) << "0 has not come yet";
  EXPECT_EQ(send(world, next, 0), ErrorCode::kNone);
  EXPECT_EQ(send(world, next, 1), ErrorCode::kNone);
  EXPECT_EQ(send(world, next, 0, kProducer, 1), ErrorCode::kNone) << "a new epoch begins anew";
}

TEST(ProducerOrder, ManyProducersAreRefusedAtOnceAndNoneIsForgotten) {
  World world(kThree);
  world.create_topic("t", 1, 3);
  const std::size_t old = *world.leader("t", 0);
  constexpr ProducerId kLast(300);
  for (ProducerId producer(101); producer <= kLast; producer = ProducerId(producer.value + 1))
    for (const std::size_t other : {(old + 1) % 3, (old + 2) % 3})
      ASSERT_EQ(send(world, other, 0, producer), ErrorCode::kNotLeaderOrFollower);
  world.crash(old);
  ASSERT_TRUE(world.wait_leader("t", 0));
  const std::size_t next = *world.leader("t", 0);
  EXPECT_TRUE(waits_for_earlier(world, next, 1, kLast));
  EXPECT_EQ(send(world, next, 0, kLast), ErrorCode::kNone);
  EXPECT_EQ(send(world, next, 1, kLast), ErrorCode::kNone);
}

// The same when the first was proposed here, and was cut from the log while another broker led.
TEST(ProducerOrder, ABrokerThatLeadsAgainTakesNoBatchBehindOneThatItLost) {
  World world(kThree);
  world.create_topic("t", 1, 3);
  const std::size_t leader = *world.leader("t", 0);
  TestClient client = world.client(leader);
  world.sim().network().isolate(World::name(leader));
  world.sim().network().heal(World::name(leader), "client");
  const auto lost = client.send(produce_of("t", 0, batch_of({"x"}, {kProducer, 0, 0})), 9);
  EXPECT_EQ(only(client.receive<kafka::ProduceRequest>(lost, 9)).error_code, ErrorCode::kNotLeaderOrFollower);

  const auto leads = [&](std::size_t broker) {
    return world.sim().run_until([&] { return world.leader("t", 0) == broker; }, 20 * kSecond);
  };
  world.sim().network().heal_all();
  ASSERT_TRUE(
      world.sim().run_until([&] { return world.leader("t", 0).value_or(leader) != leader; }, 20 * kSecond));
  for (int i = 0; i < 20 && world.leader("t", 0) != leader; ++i) {
    transfer(world, world.leader("t", 0).value_or(other_than(leader)), leader);
    world.sim().run_for(kSecond);
  }
  ASSERT_TRUE(leads(leader));
  EXPECT_TRUE(waits_for_earlier(world, leader, 1));
  EXPECT_EQ(send(world, leader, 0), ErrorCode::kNone);
  EXPECT_EQ(send(world, leader, 1), ErrorCode::kNone);
}

// The same of a leader that stays: it takes nothing while it hands over the lead, which may come to nothing.
TEST(ProducerOrder, ALeaderCallsNoBatchOutOfOrderForOneThatItRefused) {
  World world(kThree);
  world.create_topic("t", 1, 3);
  const std::size_t leader = *world.leader("t", 0);
  EXPECT_EQ(send(world, leader, 0), ErrorCode::kNone);
  const std::size_t other = other_than(leader);
  world.sim().run_for(kSecond / 10);  // the leader has seen that the other one keeps up
  world.sim().network().cut(World::name(leader), World::name(other));
  ASSERT_TRUE(transfer(world, leader, other));
  EXPECT_EQ(send(world, leader, 1), ErrorCode::kNotLeaderOrFollower);
  world.sim().run_for(kSecond);
  world.sim().network().heal_all();  // a link that stays cut would move the lead
  world.sim().run_for(4 * kSecond);
  ASSERT_EQ(world.leader("t", 0), leader);
  EXPECT_TRUE(waits_for_earlier(world, leader, 2)) << "1 has not come yet";
  EXPECT_EQ(send(world, leader, 0), ErrorCode::kNone) << "what is there need not wait";
  EXPECT_EQ(send(world, leader, 1), ErrorCode::kNone);
  EXPECT_EQ(send(world, leader, 2), ErrorCode::kNone);
  EXPECT_EQ(send(world, leader, 4), ErrorCode::kOutOfOrderSequenceNumber) << "3 was never here";
}

// The same when there was no room for the first, or not in time, but for the second.
TEST(ProducerOrder, ABatchWaitsForAnEarlierOneThatFoundNoRoom) {
  for (const std::size_t queue_bytes : {1u << 20, 1u}) {
    BrokerLimits limits;
    limits.produce_queue_bytes_max = queue_bytes;
    World world({.nodes = 3, .limits = limits, .uncommitted_bytes_max = 1});
    world.create_topic("t", 1, 3);
    const std::size_t leader = *world.leader("t", 0);
    TestClient client = world.client(leader);
    const auto begin = [&](std::int32_t sequence, std::int32_t timeout_ms) {
      kafka::ProduceRequest request = produce_of("t", 0, batch_of({"x"}, {kProducer, 0, sequence}));
      request.timeout_ms = timeout_ms;
      return client.send(request, 9);
    };
    const auto answer = [&](std::int32_t id) {
      return only(client.receive<kafka::ProduceRequest>(id, 9)).error_code;
    };
    for (std::size_t i = 0; i < 3; ++i)
      if (i != leader) world.node(i).pause();
    const auto taken = begin(0, 10'000);
    const auto late = begin(1, 20);
    world.sim().run_for(50'000);
    for (std::size_t i = 0; i < 3; ++i)
      if (i != leader) world.node(i).resume();
    EXPECT_EQ(answer(taken), ErrorCode::kNone);
    EXPECT_EQ(answer(late), ErrorCode::kRequestTimedOut);
    EXPECT_TRUE(waits_for_earlier(world, leader, 2)) << "1 has not come yet";
    EXPECT_EQ(send(world, leader, 1), ErrorCode::kNone);
    EXPECT_EQ(send(world, leader, 2), ErrorCode::kNone);
  }
}

TEST(ProducerOrder, ABatchIsRefusedInTimeBehindNewsOfATransaction) {
  World world({.nodes = 3, .uncommitted_bytes_max = 1});
  world.create_topic("t", 1, 3);
  const std::size_t leader = *world.leader("t", 0);
  for (std::size_t i = 0; i < 3; ++i)
    if (i != leader) world.node(i).pause();
  TestClient client = world.client(leader);
  const auto taken = client.send(produce_of("t", 0, batch_of({"x"})), 9);
  PartitionHost& host = *world.host(leader, "t", 0);
  ASSERT_TRUE(world.wait([&] { return host.replica()->is_busy(); }, kSecond / 10));
  bool is_told = false;
  host.tell({.producer = kProducer, .number = 1}, [&](bool told) { is_told = told; });
  kafka::ProduceRequest request = produce_of("t", 0, batch_of({"y"}));
  request.timeout_ms = 20;
  const auto late = client.send(request, 9);
  world.sim().run_for(50'000);
  for (std::size_t i = 0; i < 3; ++i)
    if (i != leader) world.node(i).resume();
  EXPECT_EQ(only(client.receive<kafka::ProduceRequest>(taken, 9)).error_code, ErrorCode::kNone);
  EXPECT_EQ(only(client.receive<kafka::ProduceRequest>(late, 9)).error_code, ErrorCode::kRequestTimedOut);
  EXPECT_TRUE(world.wait([&] { return is_told; }));
}

// Not when the next one would be due, a day later.
TEST(Producers, ARoundOfExpiryWaitsForRoom) {
  World world({.nodes = 3, .uncommitted_bytes_max = 1});
  world.create_topic("t", 1, 3);
  const std::size_t leader = *world.leader("t", 0);
  ASSERT_EQ(send(world, leader, 0), ErrorCode::kNone);
  PartitionHost& host = *world.host(leader, "t", 0);
  const std::int64_t begin_ms = world.node(leader).clock().wall_ms();
  const std::int64_t due_ms = begin_ms + world.options_of(leader).limits.producer_id_expiration_ms;
  host.upkeep(begin_ms);

  for (std::size_t i = 0; i < 3; ++i)
    if (i != leader) world.node(i).pause();
  TestClient client = world.client(leader);
  const auto id = client.send(produce_of("t", 0, batch_of({"x"})), 9);
  ASSERT_TRUE(world.wait([&] { return host.replica()->is_busy(); }, kSecond / 10));
  host.upkeep(due_ms);
  for (std::size_t i = 0; i < 3; ++i)
    if (i != leader) world.node(i).resume();
  ASSERT_EQ(only(client.receive<kafka::ProduceRequest>(id, 9)).error_code, ErrorCode::kNone);
  const Index before = host.replica()->core().last_index();
  host.upkeep(due_ms);
  EXPECT_EQ(host.replica()->core().last_index(), before + 1);
}

TEST(ProducerOrder, APartitionDoesNotWaitForeverForABatchThatItRefused) {
  World world(kThree);
  world.create_topic("t", 1, 3);
  const std::size_t old = *world.leader("t", 0);
  for (std::size_t i = 0; i < 3; ++i) {
    if (i != old) {
      EXPECT_EQ(send(world, i, 0), ErrorCode::kNotLeaderOrFollower);
    }
  }
  world.crash(old);
  ASSERT_TRUE(world.wait_leader("t", 0));
  EXPECT_TRUE(waits_for_earlier(world, *world.leader("t", 0), 7));
  world.sim().run_for(40 * kSecond);
  EXPECT_FALSE(waits_for_earlier(world, *world.leader("t", 0), 7));
}

// What the leader before did not answer comes again, but librdkafka may send what waited behind it first.
class NewLeader : public testing::Test {
 protected:
  NewLeader() { world_.create_topic("t", 1, 3); }
  ErrorCode send(std::int32_t sequence) { return broker::send(world_, *world_.leader("t", 0), sequence); }
  void elect() {
    world_.crash(*world_.leader("t", 0));
    ASSERT_TRUE(world_.wait_leader("t", 0));
  }
  void wait(std::int64_t us) { world_.sim().run_for(us); }

  World world_{kThree};
};

TEST_F(NewLeader, WaitsForWhatMayBeOnItsWay) {
  for (const std::int32_t sequence : {0, 1, 2}) EXPECT_EQ(send(sequence), ErrorCode::kNone);
  elect();
  EXPECT_EQ(send(4), ErrorCode::kNotLeaderOrFollower) << "3 may be on its way";
  for (const std::int32_t sequence : {2, 3, 4}) EXPECT_EQ(send(sequence), ErrorCode::kNone) << sequence;
  EXPECT_EQ(send(6), ErrorCode::kNotLeaderOrFollower) << "5 may be, too";
  for (const std::int32_t sequence : {5, 6, 7, 8}) EXPECT_EQ(send(sequence), ErrorCode::kNone) << sequence;
  EXPECT_EQ(send(10), ErrorCode::kOutOfOrderSequenceNumber) << "all that it remembers came here";
}

// Also on one connection, whose answers come in the order of its requests.
TEST_F(NewLeader, KeepsABatchUntilTheOneBeforeItComes) {
  EXPECT_EQ(send(0), ErrorCode::kNone);
  elect();
  TestClient client = world_.client(*world_.leader("t", 0));
  const std::int64_t before = world_.sim().now_us();
  std::vector<std::int32_t> sent;
  for (const std::int32_t sequence : {3, 2, 1}) {
    sent.push_back(client.send(produce_of("t", 0, batch_of({"x"}, {kProducer, 0, sequence})), 9));
    wait(kSecond / 100);
  }
  for (const std::int64_t offset : {3, 2, 1})
    EXPECT_EQ(only(client.receive<kafka::ProduceRequest>(sent[static_cast<std::size_t>(3 - offset)], 9))
                  .base_offset,
              offset);
  EXPECT_LT(world_.sim().now_us() - before, kSecond / 10);
}

// Clients that are sent to the broker that they come from come again at once, and soon give up.
TEST_F(NewLeader, DoesNotNameItselfWhenItSendsAProducerAway) {
  EXPECT_EQ(send(0), ErrorCode::kNone);
  elect();
  TestClient client = world_.client(*world_.leader("t", 0));
  const std::int64_t before = world_.sim().now_us();
  const auto refused = only(client.call(produce_of("t", 0, batch_of({"x"}, {kProducer, 0, 2})), 10));
  EXPECT_EQ(refused.error_code, ErrorCode::kNotLeaderOrFollower);
  EXPECT_EQ(refused.current_leader.leader_id, -1);
  EXPECT_GE(world_.sim().now_us() - before, kSecond / 4);
}

TEST_F(NewLeader, WaitsForTheFirstBatchOfAll) {
  elect();
  EXPECT_EQ(send(2), ErrorCode::kNotLeaderOrFollower) << "0 and 1 may be on their way";
  EXPECT_EQ(send(1), ErrorCode::kNotLeaderOrFollower);
  for (const std::int32_t sequence : {0, 1, 2}) EXPECT_EQ(send(sequence), ErrorCode::kNone) << sequence;
}

TEST_F(NewLeader, WaitsForAMomentOnly) {
  EXPECT_EQ(send(0), ErrorCode::kNone);
  elect();
  EXPECT_EQ(send(2), ErrorCode::kNotLeaderOrFollower);
  wait(kSecond / 2);
  for (int i = 0; i < 2; ++i) EXPECT_EQ(send(2), ErrorCode::kOutOfOrderSequenceNumber) << "1 has not come";
}

// What is behind it would wait half a minute for a batch that does not come.
TEST_F(NewLeader, HoldsUpNothingBehindABatchThatIsOutOfOrder) {
  EXPECT_EQ(send(0), ErrorCode::kNone);
  elect();
  EXPECT_EQ(send(2), ErrorCode::kNotLeaderOrFollower);
  EXPECT_EQ(send(3), ErrorCode::kNotLeaderOrFollower) << "2 may come again";
  wait(kSecond / 2);
  EXPECT_EQ(send(2), ErrorCode::kOutOfOrderSequenceNumber);
  EXPECT_EQ(send(3), ErrorCode::kOutOfOrderSequenceNumber);
  EXPECT_EQ(send(1), ErrorCode::kNone);
  EXPECT_EQ(send(2), ErrorCode::kNone);
}

TEST_F(NewLeader, TakesThemInOrderFromAProducerThatWasForgotten) {
  elect();
  EXPECT_EQ(send(7), ErrorCode::kNotLeaderOrFollower);
  wait(kSecond / 2);
  EXPECT_EQ(send(8), ErrorCode::kNotLeaderOrFollower) << "7 came before it";
  EXPECT_EQ(send(7), ErrorCode::kNone);
  EXPECT_EQ(send(8), ErrorCode::kNone);
  wait(150 * kSecond);
  EXPECT_EQ(broker::send(world_, *world_.leader("t", 0), 7, ProducerId(10)), ErrorCode::kNone)
      << "it leads for so long that no leader before it can have had 6";
}

}  // namespace
}  // namespace kontiki::broker
