// Transactions in a cluster: what consumers see of them, that neither a dead broker nor a late batch breaks
// them in two, and what clients are told.

#include "broker/api/coordinators.h"
#include "broker/replicas/partition_host.h"
#include "broker/replicas/replicas.h"
#include "kafka/messages/add_offsets_to_txn.h"
#include "kafka/messages/add_partitions_to_txn.h"
#include "kafka/messages/delete_topics.h"
#include "kafka/messages/describe_producers.h"
#include "kafka/messages/describe_transactions.h"
#include "kafka/messages/end_txn.h"
#include "kafka/messages/find_coordinator.h"
#include "kafka/messages/init_producer_id.h"
#include "kafka/messages/list_offsets.h"
#include "kafka/messages/list_transactions.h"
#include "kafka/messages/offset_commit.h"
#include "kafka/messages/offset_fetch.h"
#include "kafka/messages/txn_offset_commit.h"
#include "kafka/messages/write_txn_markers.h"
#include "transaction_fixture.h"

#include <gmock/gmock.h>

#include <algorithm>

namespace kontiki::broker {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

TEST_F(TransactionsTest, ConsumersSeeAllOfItOrNothing) {
  Producer producer = begin("a");
  EXPECT_EQ(write(producer, 0, "early"), ErrorCode::kInvalidTxnState);
  for (std::int32_t p = 0; p < 3; ++p) {
    EXPECT_EQ(add(producer, p), ErrorCode::kNone);
    EXPECT_EQ(write(producer, p, "one"), ErrorCode::kNone);
    EXPECT_THAT(read(p), IsEmpty());
    EXPECT_THAT(read(p, false), ElementsAre("one"));
  }
  EXPECT_EQ(latest(0), 1);
  EXPECT_EQ(latest(1), 0);
  EXPECT_EQ(end(producer, true), ErrorCode::kNone);
  for (std::int32_t p = 0; p < 3; ++p) EXPECT_THAT(read(p), ElementsAre("one"));
  EXPECT_EQ(latest(1), 2) << "the end has an offset, too";

  EXPECT_EQ(add(producer, 0), ErrorCode::kNone);
  EXPECT_EQ(write(producer, 0, "two"), ErrorCode::kNone);
  EXPECT_EQ(end(producer, false), ErrorCode::kNone);
  EXPECT_EQ(add(producer, 0), ErrorCode::kNone);
  EXPECT_EQ(write(producer, 0, "three"), ErrorCode::kNone);
  EXPECT_EQ(end(producer, true), ErrorCode::kNone);
  EXPECT_THAT(read(0), ElementsAre("one", "three"));
  EXPECT_THAT(read(0, false), ElementsAre("one", "two", "three"));
}

// A fetch reads in steps; clients strike one aborted transaction out at each end.
TEST_F(TransactionsTest, EachAbortedOneIsNamedOnceInAnAnswer) {
  Producer producer = begin("a");
  const std::string large(90'000, 'x');
  for (const bool commits : {false, true, false}) {
    EXPECT_EQ(add(producer, 0), ErrorCode::kNone);
    for (int i = 0; i < 4; ++i) EXPECT_EQ(write(producer, 0, large), ErrorCode::kNone);
    EXPECT_EQ(end(producer, commits), ErrorCode::kNone);
  }
  auto request = fetch_of("t", 0, 0);
  request.isolation_level = 1;
  request.max_bytes = request.topics[0].partitions[0].partition_max_bytes = 10 << 20;
  const auto response = only(world.client(*world.leader("t", 0)).call(request, 11));
  EXPECT_GT(response.records->whole().size(), 12 * large.size());
  ASSERT_EQ(response.aborted_transactions->size(), 2u);
  EXPECT_EQ(response.aborted_transactions->at(0).first_offset, 0);
  EXPECT_EQ(response.aborted_transactions->at(1).first_offset, 10);
}

// It has seen the end of an earlier transaction, and takes a question about the next one for the same again.
TEST_F(TransactionsTest, ACoordinatorThatIsCutOffDecidesNothing) {
  Producer producer = begin("a");
  EXPECT_EQ(add(producer, 0), ErrorCode::kNone);
  EXPECT_EQ(end(producer, true), ErrorCode::kNone);
  const LogId log_id = *coordinator_of(world.broker(0).shard(0).cluster(), "a", metadata::kTransactionsTopic);
  std::size_t old = 0;
  for (std::size_t i = 0; i < world.size(); ++i) {
    ShardBroker& home = world.broker(i).shard(0);
    if (world.broker(i).shard(home.shard_of(log_id)).replicas().transaction_host(log_id)->serves()) old = i;
  }
  TestClient client = world.client(old);
  const kafka::EndTxnRequest request{producer.id, producer.producer.value, producer.epoch, true};
  EXPECT_EQ(client.call(request, 3).error_code, ErrorCode::kNone) << "asked again";
  world.cut_off(old);
  EXPECT_EQ(client.call(request, 3).error_code, ErrorCode::kNotCoordinator);
}

TEST_F(TransactionsTest, SurviveAnyBrokersDeath) {
  Producer first = begin("a"), second = begin("b");
  Strings committed, all;
  for (int round = 0; round < 9; ++round) {
    Producer& producer = round % 2 == 0 ? first : second;
    const std::size_t dies = static_cast<std::size_t>(round) % 3;
    const std::string value = std::to_string(round);
    const bool commits = round % 4 != 3;
    EXPECT_EQ(add(producer, 0), ErrorCode::kNone);
    EXPECT_EQ(write(producer, 0, value), ErrorCode::kNone);
    world.crash(dies);
    EXPECT_EQ(add(producer, 1), ErrorCode::kNone);
    EXPECT_EQ(write(producer, 1, value), ErrorCode::kNone);
    EXPECT_EQ(end(producer, commits), ErrorCode::kNone);
    all.push_back(value);
    if (commits) committed.push_back(value);
    world.start(dies);
    ASSERT_TRUE(world.wait_ready());
  }
  for (const std::int32_t p : {0, 1}) {
    EXPECT_EQ(read(p), committed);
    EXPECT_EQ(read(p, false), all);
  }
}

TEST_F(TransactionsTest, ANewInstanceOfAProducerEndsWhatTheOldOneLeft) {
  Producer old = begin("a");
  EXPECT_EQ(add(old, 0), ErrorCode::kNone);
  EXPECT_EQ(write(old, 0, "left"), ErrorCode::kNone);
  Producer now = begin("a");
  EXPECT_EQ(now.producer, old.producer);
  EXPECT_EQ(latest(1), latest(0)) << "nothing is open";
  EXPECT_EQ(write(old, 0, "late"), ErrorCode::kInvalidProducerEpoch);
  EXPECT_EQ(add(old, 0, 2), ErrorCode::kProducerFenced);
  EXPECT_EQ(add(old, 0, 1), ErrorCode::kInvalidProducerEpoch) << "older clients know no other";
  EXPECT_EQ(end(old, true, 2), ErrorCode::kProducerFenced);
  EXPECT_EQ(end(old, true, 1), ErrorCode::kInvalidProducerEpoch);
  EXPECT_EQ(add(now, 0), ErrorCode::kNone);
  EXPECT_EQ(write(now, 0, "new"), ErrorCode::kNone);
  EXPECT_EQ(end(now, true), ErrorCode::kNone);
  EXPECT_THAT(read(0), ElementsAre("new"));
}

// Of a client that gave a batch up, aborted, and went on.
TEST_F(TransactionsTest, ABatchThatComesAfterTheEndOpensNothing) {
  Producer producer = begin("a");
  EXPECT_EQ(add(producer, 0), ErrorCode::kNone);
  EXPECT_EQ(write(producer, 0, "one"), ErrorCode::kNone);
  EXPECT_EQ(end(producer, false), ErrorCode::kNone);
  EXPECT_EQ(write(producer, 0, "late"), ErrorCode::kInvalidTxnState);
  EXPECT_EQ(latest(1), latest(0));
}

TEST_F(TransactionsTest, OneThatIsForgottenIsAborted) {
  Producer producer = begin("a", 5'000);
  EXPECT_EQ(add(producer, 0), ErrorCode::kNone);
  EXPECT_EQ(write(producer, 0, "left"), ErrorCode::kNone);
  EXPECT_EQ(latest(1), 0);
  EXPECT_TRUE(world.wait([&] { return latest(1) == 2; }, 20 * kSecond));
  EXPECT_EQ(end(producer, true), ErrorCode::kProducerFenced);
  EXPECT_THAT(read(0), IsEmpty());
}

TEST_F(TransactionsTest, OffsetsCountOnceTheyAreCommitted) {
  Producer producer = begin("a");
  const auto fetch = [&](bool wants_stable) {
    kafka::OffsetFetchRequest request;
    request.require_stable = wants_stable;
    auto& group = request.groups.emplace_back();
    group.group_id = "g";
    group.topics->push_back({"t", {0}});
    const auto response = coordinator("g", kGroup).call(request, 8);
    return response.groups.at(0).topics.at(0).partitions.at(0);
  };
  const auto commit = [&](std::int64_t offset) {
    kafka::TxnOffsetCommitRequest request;
    request.transactional_id = producer.id;
    request.group_id = "g";
    request.producer_id = producer.producer.value;
    request.producer_epoch = producer.epoch;
    request.topics.push_back({"t", {{.partition_index = 0, .committed_offset = offset}}});
    return coordinator("g", kGroup).call(request, 3).topics.at(0).partitions.at(0).error_code;
  };
  const auto add_offsets = [&] {
    return persist([&] {
      const kafka::AddOffsetsToTxnRequest request{producer.id, producer.producer.value, producer.epoch, "g"};
      return coordinator(producer.id).call(request, 3).error_code;
    });
  };
  EXPECT_EQ(fetch(true).committed_offset, -1);
  EXPECT_EQ(commit(5), ErrorCode::kInvalidTxnState) << "the group takes no part yet";
  EXPECT_EQ(add_offsets(), ErrorCode::kNone);
  EXPECT_EQ(commit(5), ErrorCode::kNone);
  EXPECT_EQ(fetch(false).committed_offset, -1);
  EXPECT_EQ(fetch(true).error_code, ErrorCode::kUnstableOffsetCommit);
  EXPECT_EQ(end(producer, true), ErrorCode::kNone);
  EXPECT_EQ(fetch(true).committed_offset, 5);
  EXPECT_EQ(add_offsets(), ErrorCode::kNone);
  EXPECT_EQ(commit(9), ErrorCode::kNone);
  EXPECT_EQ(end(producer, false), ErrorCode::kNone);
  EXPECT_EQ(fetch(true).committed_offset, 5);
}

TEST_F(TransactionsTest, ADeletedTopicHoldsNobodyUp) {
  Producer producer = begin("a");
  EXPECT_EQ(add(producer, 0), ErrorCode::kNone);
  EXPECT_EQ(write(producer, 0, "one"), ErrorCode::kNone);
  kafka::DeleteTopicsRequest remove;
  remove.topics.push_back({"t", Uuid{}});
  remove.timeout_ms = 10'000;
  EXPECT_EQ(world.client(0).call(remove, 6).responses.at(0).error_code, ErrorCode::kNone);
  EXPECT_EQ(end(producer, true), ErrorCode::kNone);
}

TEST_F(TransactionsTest, CanBeLookedAt) {
  kafka::DescribeTransactionsRequest describe;
  describe.transactional_ids = {"a", "b", "a"};
  EXPECT_EQ(world.client(0).call(describe, 0).transaction_states.at(0).error_code,
            ErrorCode::kTransactionalIdNotFound);
  Producer producer = begin("a");
  EXPECT_EQ(add(producer, 2), ErrorCode::kNone);
  EXPECT_EQ(write(producer, 2, "one"), ErrorCode::kNone);
  const auto described = coordinator("a").call(describe, 0).transaction_states;
  ASSERT_EQ(described.size(), 2u);
  EXPECT_EQ(described[0].transaction_state, "Ongoing");
  EXPECT_EQ(described[0].producer_id, producer.producer.value);
  ASSERT_EQ(described[0].topics.size(), 1u);
  EXPECT_EQ(described[0].topics[0].topic, "t");
  EXPECT_THAT(described[0].topics[0].partitions, ElementsAre(2));
  EXPECT_NE(described[1].error_code, ErrorCode::kNone);

  const auto listed = [&](Strings states, std::int64_t duration_ms, const std::string& pattern = "") {
    Strings ids;
    for (std::size_t i = 0; i < world.size(); ++i) {
      kafka::ListTransactionsRequest list;
      list.state_filters = states;
      list.duration_filter = duration_ms;
      list.transactional_id_pattern = pattern;
      const auto response = world.client(i).call(list, 2);
      EXPECT_EQ(response.error_code, ErrorCode::kNone);
      EXPECT_EQ(response.unknown_state_filters.size(), std::ranges::count(states, "Odd"));
      for (const auto& one : response.transaction_states) ids.push_back(one.transactional_id);
    }
    return ids;
  };
  EXPECT_THAT(listed({}, -1), ElementsAre("a"));
  EXPECT_THAT(listed({"Ongoing", "Odd"}, -1), ElementsAre("a"));
  EXPECT_THAT(listed({"Empty"}, -1), IsEmpty());
  EXPECT_THAT(listed({}, 3'600'000), IsEmpty());
  EXPECT_THAT(listed({}, -1, "[a-c].*"), ElementsAre("a"));
  EXPECT_THAT(listed({}, -1, "b?"), IsEmpty()) << "the whole id has to match";
  kafka::ListTransactionsRequest unclosed;
  unclosed.transactional_id_pattern = "(a";
  EXPECT_EQ(world.client(0).call(unclosed, 2).error_code, ErrorCode::kInvalidRegularExpression);

  kafka::DescribeProducersRequest producers;
  producers.topics.push_back({"t", {2}});
  const auto active = world.client(*world.leader("t", 2)).call(producers, 0).topics.at(0).partitions.at(0);
  ASSERT_EQ(active.active_producers.size(), 1u);
  EXPECT_EQ(active.active_producers[0].current_txn_start_offset, 0);
}

// @platformatic/kafka does, whenever a program starts.
TEST_F(TransactionsTest, ANewProducerMayNameNumberZero) {
  const Producer first = begin("a");
  kafka::InitProducerIdRequest request;
  request.transactional_id = "a";
  request.transaction_timeout_ms = 60'000;
  request.producer_id = request.producer_epoch = 0;
  const auto second = coordinator("a").call(request, 5);
  EXPECT_EQ(second.error_code, ErrorCode::kNone);
  EXPECT_EQ(second.producer_id, first.producer.value);
  EXPECT_EQ(second.producer_epoch, first.epoch + 1);
  EXPECT_NE(first.producer, ProducerId(0));
}

TEST_F(TransactionsTest, BadRequestsAreRefused) {
  Producer producer = begin("a");
  kafka::AddPartitionsToTxnRequest request{
      producer.id, producer.producer.value, producer.epoch, {{"t", {0, 9}}, {"__transaction_state", {0}}}};
  const auto answered = [&] {
    std::vector<ErrorCode> codes;
    for (const auto& topic : coordinator("a").call(request, 3).results)
      for (const auto& partition : topic.results_by_partition)
        codes.push_back(partition.partition_error_code);
    return codes;
  };
  EXPECT_THAT(answered(), ElementsAre(ErrorCode::kOperationNotAttempted, ErrorCode::kOperationNotAttempted,
                                      ErrorCode::kInvalidTopicException));
  request.topics.pop_back();
  EXPECT_THAT(answered(),
              ElementsAre(ErrorCode::kUnknownTopicOrPartition, ErrorCode::kUnknownTopicOrPartition))
      << "clients come again with all of them";
  EXPECT_EQ(end(producer, true), ErrorCode::kInvalidTxnState) << "nothing was added";
  EXPECT_EQ(end(producer, false), ErrorCode::kNone) << "librdkafka asks for it all the same";
  Producer stranger = producer;
  stranger.id = "b";
  EXPECT_EQ(add(stranger, 0), ErrorCode::kInvalidProducerIdMapping);
  kafka::InitProducerIdRequest init;
  init.transactional_id = "a";
  EXPECT_EQ(coordinator("a").call(init, 4).error_code, ErrorCode::kInvalidTransactionTimeout);
  init.transaction_timeout_ms = 900'001;
  EXPECT_EQ(coordinator("a").call(init, 4).error_code, ErrorCode::kInvalidTransactionTimeout);
  init.transactional_id = "";
  init.transaction_timeout_ms = 1000;
  EXPECT_EQ(coordinator("a").call(init, 4).error_code, ErrorCode::kInvalidRequest);
}

TEST_F(TransactionsTest, AnAdministratorAbortsATransactionInOnePartition) {
  Producer producer = begin("a");
  EXPECT_EQ(add(producer, 0), ErrorCode::kNone);
  EXPECT_EQ(write(producer, 0, "hangs"), ErrorCode::kNone);
  const std::size_t leader = *world.leader("t", 0);
  const auto mark = [&](std::size_t broker, std::int16_t epoch, bool commits) {
    const kafka::WriteTxnMarkersRequest request{{{producer.producer.value, epoch, commits, {{"t", {0}}}, 0}}};
    return world.client(broker).call(request, 1).markers.at(0).topics.at(0).partitions.at(0).error_code;
  };
  EXPECT_EQ(mark(other_than(leader), producer.epoch, false), ErrorCode::kNotLeaderOrFollower);
  EXPECT_EQ(mark(leader, producer.epoch + 1, false), ErrorCode::kInvalidProducerEpoch);
  EXPECT_EQ(mark(leader, producer.epoch, true), ErrorCode::kInvalidRequest);
  EXPECT_EQ(latest(1), 0);
  for (int again = 0; again < 2; ++again) EXPECT_EQ(mark(leader, producer.epoch, false), ErrorCode::kNone);
  EXPECT_EQ(latest(1), 2) << "one record and one marker";
  EXPECT_EQ(write(producer, 0, "late"), ErrorCode::kInvalidTxnState);

  EXPECT_EQ(end(producer, false), ErrorCode::kNone);
  EXPECT_EQ(add(producer, 0), ErrorCode::kNone);
  EXPECT_EQ(write(producer, 0, "next"), ErrorCode::kNone);
  EXPECT_EQ(end(producer, true), ErrorCode::kNone);
  EXPECT_THAT(read(0), ElementsAre("next"));
}

}  // namespace
}  // namespace kontiki::broker
