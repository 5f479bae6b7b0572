// Version 2 of transactions (KIP-890) in a cluster, and the commits that a transaction waits for.

#include "broker/api/coordinators.h"
#include "broker/replicas/partition_host.h"
#include "kafka/messages/describe_transactions.h"
#include "kafka/messages/offset_fetch.h"
#include "kafka/messages/txn_offset_commit.h"
#include "transaction/reservation.h"
#include "transaction_fixture.h"

#include <gmock/gmock.h>

#include <algorithm>

namespace kontiki::broker {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

class TransactionsVersion2Test : public TransactionsTest {
 protected:
  static constexpr std::int16_t kAdding = 12, kRaising = 5;  // versions of Produce and EndTxn
  explicit TransactionsVersion2Test(const World::Options& options = kThree) : TransactionsTest(options) {
    EXPECT_TRUE(world.wait([&] { return shard().cluster().level() == metadata::kLevelMax; }));
    world.sim().run_for(kSecond);
  }

  ShardBroker& shard() { return world.broker(0).shard(0); }
  LogId log_of(const std::string& id) {
    return coordinator_of(shard().cluster(), id, metadata::kTransactionsTopic).value_or(LogId());
  }
  std::size_t coordinator_node(const std::string& id) {
    std::size_t i = 0;
    while (World::node_id(i) != shard().leader_of(log_of(id)).node) ++i;
    return i;
  }
  TestClient leader_client(std::int32_t partition) {
    return world.client(world.leader("t", partition).value_or(0));
  }
  // The leader of this partition is not the producer's coordinator.
  std::int32_t remote_partition(const Producer& producer) {
    return world.leader("t", 0) == coordinator_node(producer.id) ? 1 : 0;
  }
  ErrorCode commit_offset(const Producer& producer, std::int64_t offset) {
    kafka::TxnOffsetCommitRequest request;
    request.transactional_id = producer.id;
    request.group_id = "g";
    request.producer_id = producer.producer.value;
    request.producer_epoch = producer.epoch;
    request.topics.push_back({"t", {{.partition_index = 0, .committed_offset = offset}}});
    return persist(
        [&] { return coordinator("g", kGroup).call(request, 5).topics.at(0).partitions.at(0).error_code; });
  }
  std::int64_t committed_offset() {
    kafka::OffsetFetchRequest request;
    auto& group = request.groups.emplace_back();
    group.group_id = "g";
    group.topics.emplace().push_back({"t", {0}});
    return coordinator("g", kGroup)
        .call(request, 8)
        .groups.at(0)
        .topics.at(0)
        .partitions.at(0)
        .committed_offset;
  }

  // The time of one of many transactions in a row, in flushes that take far longer than the network.
  double commits_in_a_row(Producer& producer, std::int32_t partition, bool is_version2) {
    constexpr std::int64_t kFlushUs = 100'000;
    constexpr int kRounds = 10;
    TestClient to_coordinator = coordinator(producer.id);
    TestClient to_leader = leader_client(partition);
    const auto transact = [&] {
      if (!is_version2) {
        const kafka::AddPartitionsToTxnRequest adds{
            producer.id, producer.producer.value, producer.epoch, {{"t", {partition}}}};
        EXPECT_EQ(to_coordinator.call(adds, 3).results.at(0).results_by_partition.at(0).partition_error_code,
                  ErrorCode::kNone);
      }
      EXPECT_EQ(
          only(to_leader.call(request_of(producer, partition, "v"), is_version2 ? kAdding : 9)).error_code,
          ErrorCode::kNone);
      ++producer.sequences[partition];
      const kafka::EndTxnRequest ends{producer.id, producer.producer.value, producer.epoch, true};
      const auto ended = to_coordinator.call(ends, is_version2 ? kRaising : 3);
      EXPECT_EQ(ended.error_code, ErrorCode::kNone) << "no client has to back off";
      if (is_version2) producer = {producer.id, ProducerId(ended.producer_id), ended.producer_epoch};
    };
    for (std::size_t i = 0; i < world.size(); ++i) world.node(i).disk().set_sync_delay_us(kFlushUs, kFlushUs);
    transact();
    const std::int64_t start_us = world.sim().now_us();
    for (int round = 0; round < kRounds; ++round) transact();
    return static_cast<double>(world.sim().now_us() - start_us) / (kRounds * kFlushUs);
  }
};

TEST_F(TransactionsVersion2Test, ProduceAndTxnOffsetCommitAddByThemselves) {
  Producer producer = begin("a");
  for (const bool commits : {true, false}) {
    const Producer before = producer;
    for (std::int32_t p = 0; p < 3; ++p)
      EXPECT_EQ(write(producer, p, commits ? "yes" : "no", kAdding), ErrorCode::kNone);
    EXPECT_EQ(commit_offset(producer, commits ? 5 : 9), ErrorCode::kNone);
    EXPECT_EQ(committed_offset(), commits ? -1 : 5);
    EXPECT_EQ(end(producer, commits, kRaising), ErrorCode::kNone);
    EXPECT_EQ(producer.epoch, before.epoch + 1);
    EXPECT_EQ(commit_offset(before, 7), ErrorCode::kInvalidProducerEpoch) << "it comes late";
    for (std::int32_t p = 0; p < 3; ++p) EXPECT_THAT(read(p), ElementsAre("yes"));
    EXPECT_EQ(committed_offset(), 5);
  }
}

// The error is never INVALID_TXN_STATE, which ends Kafka Streams (KAFKA-19690).
TEST_F(TransactionsVersion2Test, NoLateBatchGetsIntoTheNextTransaction) {
  Producer producer = begin("a");
  EXPECT_EQ(write(producer, 0, "aborted", kAdding), ErrorCode::kNone);
  Producer late = producer;
  EXPECT_EQ(end(producer, false, kRaising), ErrorCode::kNone);
  EXPECT_EQ(write(late, 0, "late", kAdding), ErrorCode::kInvalidProducerEpoch) << "between the two";
  EXPECT_EQ(write(producer, 1, "next", kAdding), ErrorCode::kNone);
  // Partition 0 has the end, 1 has the next beginning, and 2 does not know the producer.
  for (std::int32_t p = 0; p < 3; ++p)
    EXPECT_EQ(write(late, p, "late", kAdding), ErrorCode::kInvalidProducerEpoch);
  EXPECT_EQ(end(late, false, kRaising), ErrorCode::kProducerFenced);
  EXPECT_EQ(end(producer, true, kRaising), ErrorCode::kNone);
  EXPECT_THAT(read(0), IsEmpty());
  EXPECT_THAT(read(1), ElementsAre("next"));
  EXPECT_THAT(read(2, false), IsEmpty());
}

// KAFKA-18202
TEST_F(TransactionsVersion2Test, EachTransactionBeginsWithSequenceZero) {
  Producer producer = begin("a");
  for (int round = 0; round < 2; ++round) {  // the partition does not know the producer, then it does
    producer.sequences[0] = 1;
    EXPECT_EQ(write(producer, 0, "second", kAdding), ErrorCode::kOutOfOrderSequenceNumber);
    producer.sequences[0] = 0;
    EXPECT_EQ(write(producer, 0, "first", kAdding), ErrorCode::kNone);
    EXPECT_EQ(end(producer, true, kRaising), ErrorCode::kNone);
  }
  EXPECT_THAT(read(0), ElementsAre("first", "first"));
}

TEST_F(TransactionsVersion2Test, BatchesBehindTheFirstKeepTheirOrder) {
  Producer producer = begin("a");
  const std::int32_t partition = remote_partition(producer);
  TestClient client = leader_client(partition);
  std::vector<std::int32_t> sent;
  for (const char* value : {"1", "2", "3"}) {
    sent.push_back(client.send(request_of(producer, partition, value), kAdding));
    ++producer.sequences[partition];
  }
  for (const std::int32_t id : sent)
    EXPECT_EQ(only(client.receive<kafka::ProduceRequest>(id, kAdding)).error_code, ErrorCode::kNone);
  EXPECT_EQ(end(producer, true, kRaising), ErrorCode::kNone);
  EXPECT_THAT(read(partition), ElementsAre("1", "2", "3"));
}

TEST_F(TransactionsVersion2Test, ProduceHasItsOwnErrorsForThoseOfTheCoordinator) {
  Producer producer = begin("a");
  const std::int32_t partition = remote_partition(producer);
  Producer stranger = producer;
  stranger.id = "b";
  EXPECT_EQ(write(stranger, partition, "v", kAdding), ErrorCode::kInvalidProducerIdMapping);
  world.cut_off(coordinator_node("a"));
  EXPECT_EQ(only(leader_client(partition).call(request_of(producer, partition, "v"), kAdding)).error_code,
            ErrorCode::kNotEnoughReplicas);
  EXPECT_EQ(write(producer, partition, "v", kAdding), ErrorCode::kNone) << "another broker coordinates";
}

// KAFKA-19999: a new coordinator sends the end again, perhaps when the next transaction has records.
TEST_F(TransactionsVersion2Test, ARepeatedEndIsConfirmedAndChangesNothing) {
  Producer producer = begin("a");
  EXPECT_EQ(write(producer, 0, "aborted", kAdding), ErrorCode::kNone);
  EXPECT_EQ(end(producer, false, kRaising), ErrorCode::kNone);
  EXPECT_EQ(write(producer, 0, "next", kAdding), ErrorCode::kNone);
  bool is_confirmed = false;
  world.host(world.leader("t", 0).value_or(0), "t", 0)
      ->tell({TransactionEvent::Kind::kAbort, producer.producer, producer.epoch, 1, 9},
             [&](bool is_logged) { is_confirmed = is_logged; });
  EXPECT_TRUE(world.wait([&] { return is_confirmed; }));
  EXPECT_EQ(end(producer, true, kRaising), ErrorCode::kNone);
  EXPECT_THAT(read(0), ElementsAre("next"));
}

// franz-go changes to version 2 between two transactions, with the same epoch. EndTxn may be answered while a
// partition lacks the end.
TEST_F(TransactionsVersion2Test, TheFirstBatchOfVersion2StaysOutOfADecidedTransactionOfVersion1) {
  Producer producer = begin("a");
  const std::int32_t partition = remote_partition(producer);
  EXPECT_EQ(add(producer, partition), ErrorCode::kNone);
  EXPECT_EQ(write(producer, partition, "committed"), ErrorCode::kNone);
  TestClient to_leader = leader_client(partition);
  TestClient to_coordinator = coordinator("a");
  const std::string coordinating = World::name(coordinator_node("a"));
  const std::string leading = World::name(world.leader("t", partition).value_or(0));
  world.sim().network().cut(coordinating, leading);
  const kafka::EndTxnRequest request{producer.id, producer.producer.value, producer.epoch, true};
  EXPECT_EQ(to_coordinator.call(request, 3).error_code, ErrorCode::kNone);
  EXPECT_NE(only(to_leader.call(request_of(producer, partition, "aborted"), kAdding)).error_code,
            ErrorCode::kNone);
  world.sim().network().heal(coordinating, leading);
  EXPECT_EQ(write(producer, partition, "aborted", kAdding), ErrorCode::kNone);
  EXPECT_EQ(end(producer, false, kRaising), ErrorCode::kNone);
  EXPECT_THAT(read(partition), ElementsAre("committed"));
}

// The coordinator adds the partition; the partition logs the beginning with the batch; the coordinator decides; the
// partition logs the end. In version 2 the decision adds the partition to the next transaction.
TEST_F(TransactionsVersion2Test, ATransactionWaitsForFourCommitsInARowOrForThreeIfItIsReserved) {
  Producer producer = begin("a");
  for (std::int32_t p = 0; p < 3; ++p) {
    EXPECT_NEAR(commits_in_a_row(producer, p, false), 4, 0.3) << "version 1, partition " << p;
    EXPECT_NEAR(commits_in_a_row(producer, p, true), 3, 0.3) << "version 2, partition " << p;
  }
}

TEST_F(TransactionsVersion2Test, AReservedTransactionIsShownAsItIsAndOutlivesItsCoordinator) {
  Producer producer = begin("a");
  const std::int32_t partition = remote_partition(producer);
  const std::size_t coordinating = coordinator_node("a");
  TestClient to_coordinator = coordinator("a");
  const auto shown = [&] {
    return to_coordinator.call(kafka::DescribeTransactionsRequest{{"a"}}, 0)
        .transaction_states.at(0)
        .transaction_state;
  };
  const auto is_reserved = [&] {
    ShardBroker& at = world.broker(coordinating).shard(shard().shard_of(log_of("a")));
    return transaction::is_reservation(
        *at.replicas().transaction_host(log_of("a"))->transactions().find("a"));
  };
  for (const char* value : {"1", "2"}) {
    EXPECT_EQ(write(producer, partition, value, kAdding), ErrorCode::kNone);
    EXPECT_EQ(end(producer, true, kRaising), ErrorCode::kNone);
  }
  EXPECT_EQ(shown(), "PrepareCommit");
  EXPECT_EQ(write(producer, partition, "3", kAdding), ErrorCode::kNone);
  EXPECT_EQ(shown(), "Ongoing");
  ASSERT_TRUE(is_reserved());
  world.crash(coordinating);
  world.sim().run_for(3 * kSecond);
  EXPECT_THAT(read(partition), ElementsAre("1", "2"));
  EXPECT_EQ(end(producer, true, kRaising), ErrorCode::kNone);
  EXPECT_THAT(read(partition), ElementsAre("1", "2", "3"));
}

TEST_F(TransactionsVersion2Test, ANewCoordinatorShowsAndAbortsAReservationOnlyIfAParticipantHasBegunIt) {
  enum class Use : std::uint8_t { kNone, kPartition, kOffsets };
  for (const Use use : {Use::kNone, Use::kPartition, Use::kOffsets}) {
    const std::string id = "reserving-" + std::to_string(static_cast<int>(use));
    SCOPED_TRACE(id);
    Producer producer = begin(id, 10'000);
    const std::int32_t partition = remote_partition(producer);
    const std::size_t coordinating = coordinator_node(id);
    const auto take_part = [&] {
      return use == Use::kOffsets ? commit_offset(producer, 1) : write(producer, partition, "v", kAdding);
    };
    const auto shown = [&] {
      return coordinator(id)
          .call(kafka::DescribeTransactionsRequest{{id}}, 0)
          .transaction_states.at(0)
          .transaction_state;
    };
    for (int i = 0; i < 3; ++i) {
      EXPECT_EQ(take_part(), ErrorCode::kNone);
      EXPECT_EQ(end(producer, true, kRaising), ErrorCode::kNone);
    }
    if (use != Use::kNone) {
      EXPECT_EQ(take_part(), ErrorCode::kNone);
    }
    ShardBroker& at = world.broker(coordinating).shard(shard().shard_of(log_of(id)));
    ASSERT_TRUE(
        transaction::is_reservation(*at.replicas().transaction_host(log_of(id))->transactions().find(id)));
    world.crash(coordinating);
    world.sim().run_for(3 * kSecond);
    world.start(coordinating);
    ASSERT_TRUE(world.wait_ready());
    EXPECT_EQ(shown(), use == Use::kNone ? "CompleteCommit" : "Ongoing");
    world.sim().run_for(25 * kSecond);
    EXPECT_EQ(shown(), use == Use::kNone ? "CompleteCommit" : "CompleteAbort");
    EXPECT_EQ(take_part() == ErrorCode::kNone, use == Use::kNone);
  }
}

class TransactionsOverflowTest : public TransactionsVersion2Test {
 protected:
  TransactionsOverflowTest() : TransactionsVersion2Test(near_overflow()) {}
  static World::Options near_overflow() {
    World::Options options = kThree;
    options.limits.first_transaction_epoch = transaction::kEpochMax - 3;
    return options;
  }
};

TEST_F(TransactionsOverflowTest, AProducerGoesOnUnderANewIdWhileBrokersDie) {
  Producer producer = begin("a");
  const ProducerId first = producer.producer;
  Strings committed;
  for (std::size_t round = 0; round < 6; ++round) {
    committed.push_back(std::to_string(round));
    EXPECT_EQ(write(producer, 0, committed.back(), kAdding), ErrorCode::kNone);
    world.crash(round % 3);
    EXPECT_EQ(write(producer, 1, committed.back(), kAdding), ErrorCode::kNone);
    Producer late = producer;
    EXPECT_EQ(end(producer, true, kRaising), ErrorCode::kNone);
    world.start(round % 3);
    ASSERT_TRUE(world.wait_ready());
    EXPECT_EQ(write(late, 0, "late", kAdding), ErrorCode::kInvalidProducerEpoch);
  }
  EXPECT_NE(producer.producer, first);
  EXPECT_EQ(producer.epoch, 3);
  for (const std::int32_t p : {0, 1}) EXPECT_EQ(read(p), committed);
}

}  // namespace
}  // namespace kontiki::broker
