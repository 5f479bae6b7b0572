// The batches of a partition are written once at most and in their order, also after a failure.
#include "commands/sending/batch_window.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

namespace kontiki::commands {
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
      const Slice bytes = window.send({ProducerId(7), 0, 0});
      const auto batch = RecordBatchView::parse(bytes.bytes());
      all += fmt::format("{}{}:{}", all.empty() ? "" : " ", batch->producer_epoch(), batch->base_sequence());
    }
    return all;
  }
  bool settles(Error error) { return window.answered(error, "").has_value(); }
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

}  // namespace
}  // namespace kontiki::commands
