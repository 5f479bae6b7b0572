// TransactionsTest: three brokers with a topic "t", and a transactional producer's requests in few words.
#pragma once

#include "kafka/messages/add_partitions_to_txn.h"
#include "kafka/messages/end_txn.h"
#include "kafka/messages/find_coordinator.h"
#include "kafka/messages/init_producer_id.h"
#include "kafka/messages/list_offsets.h"
#include "world.h"

#include <map>
#include <set>
#include <string>
#include <vector>

namespace kontiki::broker {

class TransactionsTest : public testing::Test {
 protected:
  using ErrorCode = kafka::ErrorCode;
  using Strings = std::vector<std::string>;
  static constexpr std::int8_t kGroup = 0, kTransaction = 1;

  explicit TransactionsTest(const World::Options& options = kThree) : world(options) {
    world.create_topic("t", 3, 3);
  }

  // A client of the coordinator; again and again, as it may have died.
  TestClient coordinator(const std::string& key, std::int8_t type = kTransaction) {
    for (int tries = 0; tries < 200; ++tries) {
      std::size_t asked = 0;
      while (!world.runs(asked)) ++asked;
      kafka::FindCoordinatorRequest request;
      request.key_type = type;
      request.coordinator_keys = {key};
      TestClient client = world.client(asked);
      // A broker that reaches no majority yet closes the connection.
      const auto response = client.try_receive<kafka::FindCoordinatorRequest>(client.send(request, 4), 4);
      for (std::size_t i = 0; response && i < world.size(); ++i) {
        const auto& found = response->coordinators.at(0);
        if (found.error_code == ErrorCode::kNone && World::node_id(i).value == found.node_id && world.runs(i))
          return world.client(i);
      }
      world.sim().run_for(100'000);
    }
    ADD_FAILURE() << "nobody coordinates " << key;
    return world.client(0);
  }

  // As clients do, asks again while the answer passes.
  template <class Call>
  ErrorCode persist(Call call) {
    ErrorCode error = ErrorCode::kNone;
    for (int tries = 0; tries < 100; ++tries) {
      error = call();
      if (error != ErrorCode::kConcurrentTransactions && error != ErrorCode::kNotCoordinator &&
          error != ErrorCode::kCoordinatorNotAvailable && error != ErrorCode::kCoordinatorLoadInProgress &&
          error != ErrorCode::kNotLeaderOrFollower && error != ErrorCode::kNotEnoughReplicas)
        return error;
      world.sim().run_for(100'000);
    }
    return error;
  }

  struct Producer {
    std::string id;
    ProducerId producer = kNoProducer;
    std::int16_t epoch = -1;
    std::map<std::int32_t, std::int32_t> sequences = {};
  };
  Producer begin(const std::string& id, std::int32_t timeout_ms = 60'000) {
    Producer made{.id = id};
    EXPECT_EQ(persist([&] {
                kafka::InitProducerIdRequest request;
                request.transactional_id = id;
                request.transaction_timeout_ms = timeout_ms;
                const auto response = coordinator(id).call(request, 4);
                made.producer = ProducerId(response.producer_id);
                made.epoch = response.producer_epoch;
                return response.error_code;
              }),
              ErrorCode::kNone);
    return made;
  }
  ErrorCode add(const Producer& producer, std::int32_t partition, std::int16_t version = 3) {
    return persist([&] {
      const kafka::AddPartitionsToTxnRequest request{
          producer.id, producer.producer.value, producer.epoch, {{"t", {partition}}}};
      return coordinator(producer.id)
          .call(request, version)
          .results.at(0)
          .results_by_partition.at(0)
          .partition_error_code;
    });
  }
  static kafka::ProduceRequest request_of(Producer& producer, std::int32_t partition,
                                          const std::string& value) {
    const RecordToBuild record{.key = {}, .value = value, .timestamp_ms = sim::SimClock::kWallStartMs};
    auto request = produce_of(
        "t", partition,
        build_batch({&record, 1}, {producer.producer, producer.epoch, producer.sequences[partition]},
                    kTransactionalBatch));
    request.transactional_id = producer.id;
    return request;
  }
  ErrorCode write(Producer& producer, std::int32_t partition, const std::string& value,
                  std::int16_t version = 9) {
    const auto request = request_of(producer, partition, value);
    const ErrorCode error = persist([&] {
      if (!world.wait_leader("t", partition)) return ErrorCode::kLeaderNotAvailable;
      TestClient client = world.client(*world.leader("t", partition));
      return only(client.call(request, version)).error_code;
    });
    if (error == ErrorCode::kNone) ++producer.sequences[partition];
    return error;
  }
  ErrorCode end(Producer& producer, bool commits, std::int16_t version = 3) {
    return persist([&] {
      const kafka::EndTxnRequest request{producer.id, producer.producer.value, producer.epoch, commits};
      const auto response = coordinator(producer.id).call(request, version);
      if (response.producer_id >= 0)
        producer = {producer.id, ProducerId(response.producer_id), response.producer_epoch};
      return response.error_code;
    });
  }

  // Returns the values that a consumer reads from a partition.
  Strings read(std::int32_t partition, bool committed = true) {
    EXPECT_TRUE(world.wait_leader("t", partition));
    TestClient client = world.client(*world.leader("t", partition));
    Strings values;
    std::set<std::int64_t> aborted;
    for (std::int64_t next = 0;;) {
      auto request = fetch_of("t", partition, next);
      request.isolation_level = committed ? 1 : 0;
      const auto response = only(client.call(request, 11));
      EXPECT_EQ(response.error_code, ErrorCode::kNone);
      EXPECT_EQ(response.aborted_transactions.has_value(), committed);
      auto named =
          response.aborted_transactions.value_or(decltype(response.aborted_transactions)::value_type());
      const Slice bytes = response.records->whole();
      if (bytes.empty()) return values;
      for (std::size_t at = 0; at < bytes.size();) {
        const auto batch = *RecordBatchView::parse(bytes.bytes().subspan(at));
        at += batch.size();
        next = batch.base_offset().value + batch.last_offset_delta() + 1;
        std::erase_if(named, [&](const auto& one) {
          const bool begins = one.first_offset <= batch.base_offset().value;
          if (begins) aborted.insert(one.producer_id);
          return begins;
        });
        if (batch.is_control()) aborted.erase(batch.producer_id().value);
        if (batch.is_control() || (batch.is_transactional() && aborted.contains(batch.producer_id().value)))
          continue;
        batch.for_each([&](const RecordBatchView::Record& record) {
          values.emplace_back(as_text(*record.value));
          return true;
        });
      }
    }
  }
  std::int64_t latest(std::int8_t isolation_level) {
    kafka::ListOffsetsRequest request;
    request.isolation_level = isolation_level;
    request.topics.push_back({"t", {{.partition_index = 0, .timestamp = -1}}});
    return world.client(*world.leader("t", 0)).call(request, 5).topics.at(0).partitions.at(0).offset;
  }

  World world;
};

}  // namespace kontiki::broker
