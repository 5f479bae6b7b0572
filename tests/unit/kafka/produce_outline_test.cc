// The outline of a Produce request agrees with the decoder, however its bytes are cut into pieces.
#include "kafka/produce_outline.h"

#include "base/prng.h"
#include "kafka/codec.h"
#include "unit/kafka/all_messages.h"

#include <gtest/gtest.h>

namespace kontiki::kafka {
namespace {

// Without the size, the API key and the version.
Slice outline_input(const ProduceRequest& request, std::int16_t version) {
  return join(encode_request(77, "client", request, version)).sub(8);
}

bool take_in_pieces(ProduceOutline& outline, const Slice& bytes, std::size_t piece) {
  for (std::size_t at = 0; at < bytes.size(); at += piece)
    if (!outline.take(bytes.sub(at, std::min(piece, bytes.size() - at)))) return false;
  return true;
}

TEST(ProduceOutline, NamesThePartitionsThatTheDecoderFinds) {
  int seen = 0;
  for (const Golden& golden : all_golden()) {
    if (golden.message != "ProduceRequest") continue;
    ProduceRequest request = decode<ProduceRequest>(golden.body, golden.version).value();
    const Slice bytes = outline_input(request, golden.version);
    request.transactional_id.reset();
    for (auto& topic : request.topic_data)
      for (auto& partition : topic.partition_data) partition.records.reset();
    for (const std::size_t piece : {1, 2, 7, 100'000}) {
      ProduceOutline outline(golden.version);
      ASSERT_TRUE(take_in_pieces(outline, bytes, piece) && outline.is_complete()) << golden.version;
      EXPECT_EQ(outline.correlation_id(), 77);
      EXPECT_TRUE(outline.request() == request) << golden.version << ' ' << golden.variant;
    }
    ++seen;
  }
  EXPECT_GT(seen, 40);
}

TEST(ProduceOutline, KeepsNoMoreThanItsBound) {
  ProduceRequest request;
  request.topic_data.emplace_back().partition_data.resize(100'000);
  ProduceOutline outline(9);
  EXPECT_FALSE(take_in_pieces(outline, outline_input(request, 9), 65'536));
  EXPECT_LT(outline.request().topic_data.at(0).partition_data.size(), 50'000u);
}

TEST(ProduceOutline, DamagedBytesNameNoMorePartitionsThanTheyHold) {
  ProduceRequest request;
  request.topic_data.resize(3, {"topic", {{1, Slice::copy_of("records")}, {2, std::nullopt}}});
  Prng prng(1);
  for (int round = 0; round < 5000; ++round) {
    const std::int16_t version = round % 2 == 0 ? 3 : 11;
    std::string bytes(as_text(outline_input(request, version).bytes()));
    for (int i = 0; i < 3; ++i) bytes[prng.next() % bytes.size()] = static_cast<char>(prng.next());
    ProduceOutline outline(version);
    ASSERT_TRUE(take_in_pieces(outline, Slice::copy_of(bytes), 1 + prng.next() % 40));
    std::size_t partitions = 0;
    for (const auto& topic : outline.request().topic_data) partitions += topic.partition_data.size();
    ASSERT_LE(partitions * 5, bytes.size());
  }
}

}  // namespace
}  // namespace kontiki::kafka
