// `produce` and the Producer of the gateway and of `restore` do the same after each answer of a broker.
#include "commands/messages/produce_command.h"
#include "kafka_client/produce/producer.h"
#include "unit/commands/mock_cluster.h"

#include <gtest/gtest.h>

namespace kontiki::commands {
namespace {

class Producers : public testing::Test {
 protected:
  void SetUp() override {
    cluster_.create_topic("orders", 1, 1);
    auto connected = Session::connect(cluster_.brokers());
    ASSERT_TRUE(connected);
    session_ = std::move(*connected);
  }

  // Both send two records. The next Produce request gets `error`.
  bool command_delivers(rd_kafka_resp_err_t error) {
    fail_next(error);
    CapturedIo in("a\nb\n");
    ProduceOptions options;
    options.brokers = cluster_.brokers();
    options.topic = "orders";
    return run_produce(in.io, options) == 0;
  }
  bool producer_delivers(rd_kafka_resp_err_t error, const kafka_client::Producer::Options& options = {}) {
    fail_next(error);
    kafka_client::Client& client = session_->client();
    kafka_client::Producer producer(client, session_->wait(client.topic("orders")).value(), 0);
    producer.set_options(options);
    for (const char* value : {"a", "b"}) EXPECT_TRUE(producer.add(0, 1, std::nullopt, value));
    return !kafka_client::cause_of_failure(session_->wait(producer.send(client)).value());
  }
  void fail_next(rd_kafka_resp_err_t error) {
    constexpr std::int16_t kProduce = 0;
    if (error != RD_KAFKA_RESP_ERR_NO_ERROR)
      rd_kafka_mock_push_request_errors_array(cluster_.get(), kProduce, 1, &error);
  }

  MockCluster cluster_{1};
  std::unique_ptr<Session> session_;
};

TEST_F(Producers, BothGetOverTheSameErrors) {
  for (const auto error :
       {RD_KAFKA_RESP_ERR_NOT_LEADER_FOR_PARTITION, RD_KAFKA_RESP_ERR_NOT_ENOUGH_REPLICAS,
        RD_KAFKA_RESP_ERR_REQUEST_TIMED_OUT, RD_KAFKA_RESP_ERR_DUPLICATE_SEQUENCE_NUMBER}) {
    EXPECT_TRUE(command_delivers(error)) << rd_kafka_err2name(error);
    EXPECT_TRUE(producer_delivers(error)) << rd_kafka_err2name(error);
  }
  EXPECT_TRUE(producer_delivers(RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE)) << "in halves";
}

TEST_F(Producers, BothFailAtTheSameErrors) {
  for (const auto error :
       {RD_KAFKA_RESP_ERR_INVALID_MSG, RD_KAFKA_RESP_ERR_INVALID_RECORD, RD_KAFKA_RESP_ERR_UNKNOWN}) {
    EXPECT_FALSE(command_delivers(error)) << rd_kafka_err2name(error);
    EXPECT_FALSE(producer_delivers(error)) << rd_kafka_err2name(error);
  }
}

TEST_F(Producers, GoOnAfterABrokerHasLostTheirBatchesUnlessTheyMustLeaveNoGap) {
  for (const auto error :
       {RD_KAFKA_RESP_ERR_OUT_OF_ORDER_SEQUENCE_NUMBER, RD_KAFKA_RESP_ERR_UNKNOWN_PRODUCER_ID}) {
    ASSERT_TRUE(producer_delivers(RD_KAFKA_RESP_ERR_NO_ERROR));
    EXPECT_TRUE(producer_delivers(error));
    EXPECT_TRUE(session_->client().idle_producers().empty()) << "its partitions may differ in their epochs";
    ASSERT_TRUE(producer_delivers(RD_KAFKA_RESP_ERR_NO_ERROR));
    EXPECT_FALSE(producer_delivers(error, {.leaves_no_gap = true}));
  }
}

TEST_F(Producers, KeepTheirIdAfterARefusal) {
  EXPECT_FALSE(producer_delivers(RD_KAFKA_RESP_ERR_INVALID_RECORD));
  ASSERT_EQ(session_->client().idle_producers().size(), 1u);
  EXPECT_EQ(session_->client().idle_producers().front().sequences.begin()->second, 0);
}

}  // namespace
}  // namespace kontiki::commands
