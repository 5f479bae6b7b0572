// The batches of a partition are written once at most and in their order, also after a failure.
#include "kafka_client/produce/batch_window.h"

#include "model/marked_batch.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

namespace kontiki::kafka_client {
namespace {

class BatchWindowTest : public testing::Test {
 protected:
  using Error = kafka::ErrorCode;

  // Each has two records.
  void add(int batches) {
    for (; batches > 0; --batches) {
      RecordBatchBuilder two;
      for (int i = 0; i < 2; ++i) two.add(NewRecord(1, std::nullopt, as_bytes("value")));
      window.add({std::move(two)});
    }
  }
  // Sends all that the window allows, and returns the epoch and the sequence of each batch.
  std::string sent() {
    std::string all;
    while (window.can_send()) {
      const Slice bytes = window.send({ProducerId(7), 0, 0}, Codec::kNone).next().batch;
      const auto batch = RecordBatchView::parse(bytes.bytes());
      all += fmt::format("{}{}:{}", all.empty() ? "" : " ", batch->producer_epoch(), batch->base_sequence());
    }
    return all;
  }
  bool settles(Error error) { return window.answered(error, "").has_value(); }
  // The window then has one batch in flight.
  void go_on_at(std::int16_t epoch, std::int32_t sequence, bool keeps_epoch = false) {
    window = BatchWindow({ProducerId(7), epoch, sequence}, keeps_epoch);
    add(2);
    ASSERT_EQ(sent(), fmt::format("{}:{}", epoch, sequence));
  }
  void SetUp() override {
    add(3);
    ASSERT_EQ(sent(), "0:0") << "the first batch goes alone";
    ASSERT_TRUE(settles(Error::kNone));
    ASSERT_EQ(sent(), "0:2 0:4");
  }

  BatchWindow window;
};

TEST_F(BatchWindowTest, HasFiveBatchesInFlight) {
  add(9);
  EXPECT_EQ(sent(), "0:6 0:8 0:10");
}

TEST_F(BatchWindowTest, RepeatsBatchesWithTheirSequences) {
  add(1);
  EXPECT_FALSE(settles(Error::kNotLeaderOrFollower));
  EXPECT_EQ(sent(), "");
  EXPECT_FALSE(settles(Error::kOutOfOrderSequenceNumber));
  EXPECT_EQ(sent(), "0:2");
  EXPECT_TRUE(settles(Error::kNone));
  EXPECT_EQ(sent(), "0:4 0:6");
}

TEST_F(BatchWindowTest, BeginsANewEpochBehindARefusedBatch) {
  EXPECT_TRUE(settles(Error::kInvalidRecord));
  EXPECT_FALSE(settles(Error::kOutOfOrderSequenceNumber));
  EXPECT_EQ(sent(), "1:0");
}

TEST_F(BatchWindowTest, KeepsTheSequenceOfABatchThatMayBeWritten) {
  EXPECT_FALSE(settles(Error::kNetworkException));
  EXPECT_FALSE(settles(Error::kNetworkException));
  window.give_up(Error::kRequestTimedOut, "");
  EXPECT_EQ(sent(), "0:4");
  EXPECT_FALSE(settles(Error::kOutOfOrderSequenceNumber));
  EXPECT_EQ(sent(), "1:0");
}

TEST_F(BatchWindowTest, HalvesABatchThatIsTooLarge) {
  EXPECT_FALSE(settles(Error::kMessageTooLarge));
  EXPECT_FALSE(settles(Error::kMessageTooLarge));
  EXPECT_EQ(sent(), "0:2");
  EXPECT_TRUE(settles(Error::kNone));
  EXPECT_EQ(sent(), "0:3 0:4 0:5");
  EXPECT_TRUE(settles(Error::kMessageTooLarge)) << "one record";
}

TEST_F(BatchWindowTest, PassesOnTheSequenceOfARefusedBatchThatWasAlone) {
  go_on_at(0, 10);
  const auto refused = window.answered(Error::kInvalidRecord, "");
  EXPECT_TRUE(refused && !refused->may_be_written);
  EXPECT_EQ(sent(), "0:10");
}

TEST_F(BatchWindowTest, NeverPassesOnASequenceThatMayBeWritten) {
  go_on_at(0, 10);
  const auto unexplained = window.answered(Error::kUnknownServerError, "");
  EXPECT_TRUE(unexplained && unexplained->may_be_written);
  EXPECT_EQ(sent(), "1:0");

  go_on_at(0, 10);
  EXPECT_FALSE(settles(Error::kRequestTimedOut));
  EXPECT_EQ(sent(), "0:10");
  const auto refused = window.answered(Error::kTopicAuthorizationFailed, "");
  EXPECT_TRUE(refused && refused->may_be_written);
  EXPECT_EQ(sent(), "1:0");
}

TEST_F(BatchWindowTest, KnowsThatAQuotaHasLetNothingThrough) {
  go_on_at(0, 10);
  EXPECT_FALSE(settles(Error::kThrottlingQuotaExceeded));
  EXPECT_FALSE(window.give_up(Error::kRequestTimedOut, "").may_be_written);
  EXPECT_EQ(sent(), "0:10");
}

TEST_F(BatchWindowTest, BeginsANewEpochWhereTheBrokerLacksABatchUnlessItKeepsItsEpoch) {
  go_on_at(0, 10);
  EXPECT_FALSE(settles(Error::kOutOfOrderSequenceNumber));
  EXPECT_EQ(sent(), "1:0");
  EXPECT_TRUE(settles(Error::kOutOfOrderSequenceNumber)) << "no further epoch would help";

  go_on_at(0, 10, true);
  EXPECT_TRUE(settles(Error::kOutOfOrderSequenceNumber));
}

TEST_F(BatchWindowTest, NeverBeginsTheEpochThatMarksARestore) {
  go_on_at(kEpochOfRestoredRedrives - 1, 10);
  EXPECT_FALSE(window.has_used_up(ProducerId(7)));
  EXPECT_FALSE(settles(Error::kOutOfOrderSequenceNumber));
  EXPECT_TRUE(window.has_used_up(ProducerId(7)));
  EXPECT_FALSE(window.has_used_up(ProducerId(8)));
}

TEST_F(BatchWindowTest, WrapsItsSequences) {
  go_on_at(0, INT32_MAX);
  EXPECT_TRUE(settles(Error::kNone));
  EXPECT_EQ(sent(), "0:1");
}

TEST_F(BatchWindowTest, GivesEachAttemptBytesOfItsOwn) {
  window = BatchWindow();
  add(1);
  const Slice first = window.send({}, Codec::kNone).next().batch;
  EXPECT_FALSE(settles(Error::kNotLeaderOrFollower));
  EXPECT_NE(window.send({}, Codec::kNone).next().batch.data(), first.data());
}

}  // namespace
}  // namespace kontiki::kafka_client
