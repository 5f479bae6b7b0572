// The checksum of a frame is joined from those of its large payloads, and gives them to the receiver's log.
#include "base/crc32c.h"
#include "multiraft/peers/frame.h"

#include <gtest/gtest.h>

#include <string>

namespace kontiki::multiraft {
namespace {

class FrameChecksum : public testing::Test {
 protected:
  static constexpr std::size_t kLargeBytes = 9000;

  FrameChecksum() {
    for (const LogId log : {LogId(1), LogId(2)}) {
      RaftMessage& message = frame.messages.emplace_back();
      message.log_id = log;
      for (const std::size_t bytes : {std::size_t{5}, kLargeBytes, kLargeBytes + 1, std::size_t{600}}) {
        const Index index(message.entries.size() + 1);
        const auto letter = static_cast<char>('a' + (4 * log.value) + index.value);
        message.entries.push_back({{.index = index, .term = Term(1), .base_offset = Offset(0)},
                                   Slice::copy_of(std::string(bytes, letter))});
      }
      raft::AppendRequest request;
      request.count = message.entries.size();
      request.runs = {{Term(1), Index(request.count)}};
      message.message = {NodeId(1), NodeId(2), Term(1), request};
    }
  }

  std::string encoded() const {
    std::string all;
    for (const Slice& piece : encode_frame(frame)) all += piece.text();
    return all;
  }
  static Result<Frame, FrameError> decoded(const std::string& bytes) {
    const Slice all = Slice::copy_of(bytes);
    const FrameHeader header = decode_frame_header(all.sub(0, kFrameHeaderBytes)).value_or(FrameHeader());
    return decode_frame(header, all.sub(kFrameHeaderBytes));
  }
  void compute_large_crcs() {
    for (RaftMessage& message : frame.messages)
      for (Entry& entry : message.entries)
        if (entry.payload.size() >= kLargeBytes) entry.payload_crc = crc32c(entry.payload.bytes());
  }

  RaftMessages frame;
};

TEST_F(FrameChecksum, ItIsTheCrcOfTheWholeBody) {
  const std::string without = encoded();
  compute_large_crcs();
  EXPECT_EQ(encoded(), without);
  const Slice all = Slice::copy_of(without);
  EXPECT_EQ(decode_frame_header(all.sub(0, kFrameHeaderBytes)).value_or(FrameHeader()).crc,
            crc32c(all.sub(kFrameHeaderBytes).bytes()));
}

TEST_F(FrameChecksum, LargeEntriesArriveWithTheirCrc) {
  const auto back = decoded(encoded());
  ASSERT_TRUE(back);
  compute_large_crcs();
  for (std::size_t m = 0; m < frame.messages.size(); ++m)
    for (std::size_t e = 0; e < frame.messages[m].entries.size(); ++e)
      EXPECT_EQ(std::get<RaftMessages>(*back).messages.at(m).entries.at(e).payload_crc,
                frame.messages[m].entries[e].payload_crc);
}

TEST_F(FrameChecksum, EachChangedByteIsFound) {
  std::string bytes = encoded();
  for (std::size_t at = kFrameHeaderBytes; at < bytes.size(); ++at) {
    bytes[at] ^= 1;
    const auto back = decoded(bytes);
    ASSERT_TRUE(!back && back.error() == FrameError::kBadCrc) << at;
    bytes[at] ^= 1;
  }
}

TEST_F(FrameChecksum, APayloadThatChangedInTheSendersMemoryIsRefused) {
  compute_large_crcs();
  frame.messages[1].entries[1].payload.writable()[100] ^= std::byte{1};
  const auto back = decoded(encoded());
  ASSERT_FALSE(back);
  EXPECT_EQ(back.error(), FrameError::kBadCrc);
}

}  // namespace
}  // namespace kontiki::multiraft
