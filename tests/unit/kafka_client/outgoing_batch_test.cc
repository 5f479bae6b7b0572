#include "kafka_client/produce/outgoing_batch.h"

#include "kafka/codec.h"
#include "kafka/messages/produce.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>

namespace kontiki::kafka_client {
namespace {

RecordBatchBuilder hundred_kilobytes(std::size_t bytes_expected) {
  RecordBatchBuilder builder = OutgoingBatch::builder_for(bytes_expected);
  for (int i = 0; i < 100; ++i) builder.add(NewRecord(i, std::nullopt, as_bytes(std::string(990, 'v'))));
  return builder;
}

std::string text_of(const std::vector<Slice>& pieces) {
  std::string text;
  for (const Slice& piece : pieces) text += piece.text();
  return text;
}

TEST(OutgoingBatch, AFurtherAttemptHasItsOwnBytesAndTheFirstHeader) {
  RecordBatchBuilder builder = hundred_kilobytes(101'000);
  OutgoingBatch outgoing(builder, {ProducerId(7), 1, 3}, Codec::kNone);
  const Slice first = outgoing.next().batch;
  const Slice sent = Slice::copy_of(first.bytes());
  stamp(first.writable(), Offset(42), 9);
  stamp_log_append_time(first.writable(), 1234);
  const Slice kept = Slice::copy_of(first.bytes());
  for (int attempt = 0; attempt < 2; ++attempt) {
    const Slice again = outgoing.next().batch;
    EXPECT_TRUE(again == sent);
    stamp(again.writable(), Offset(43), 10);
    EXPECT_TRUE(first == kept);
  }
}

TEST(OutgoingBatch, TheRequestForTheLongestNameFitsAroundItsBatch) {
  RecordBatchBuilder builder = hundred_kilobytes(101'000);
  const auto [batch, memory] = OutgoingBatch(builder, {}, Codec::kNone).next();
  kafka::ProduceRequest request;
  request.topic_data.push_back({std::string(249, 't'), {{0, batch}}});
  const std::vector<Slice> frame = kafka::encode_request(0, "kontiki-gateway", request, 9);
  const std::string expected = text_of(frame);
  const std::vector<Slice> joined = joined_in(memory, frame);
  ASSERT_EQ(joined.size(), 1U);
  EXPECT_TRUE(joined[0].text() == expected);
  EXPECT_EQ(joined[0].data() + frame[0].size(), batch.data());
}

TEST(OutgoingBatch, MemoryThatIsMostlyFreeIsNotHandedOver) {
  RecordBatchBuilder builder = hundred_kilobytes(150'000);
  EXPECT_TRUE(OutgoingBatch(builder, {}, Codec::kNone).next().memory.empty());
}

TEST(JoinedIn, AFrameThatDoesNotFitStaysAsItIs) {
  const Slice memory = Slice::copy_of("..batch..");
  const auto joined = [&](std::string_view before, const Slice& middle, std::string_view behind) {
    return joined_in(memory, {Slice::copy_of(before), middle, Slice::copy_of(behind)});
  };
  EXPECT_EQ(joined("abc", memory.sub(2, 5), "").size(), 3U);
  EXPECT_EQ(joined("", memory.sub(2, 5), "abc").size(), 3U);
  EXPECT_EQ(joined("a", Slice::copy_of("batch"), "b").size(), 3U);
  EXPECT_EQ(memory.text(), "..batch..");
  EXPECT_EQ(joined("ab", memory.sub(2, 5), "cd").at(0).text(), "abbatchcd");
}

}  // namespace
}  // namespace kontiki::kafka_client
