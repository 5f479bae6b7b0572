#include "mirror/old_messages.h"

#include "base/prng.h"
#include "kafka/compression.h"

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <zlib.h>

#include <bit>
#include <string>

namespace kontiki::mirror {
namespace {

template <class T>
std::string big_endian(T number) {
  number = std::byteswap(number);
  return {reinterpret_cast<const char*>(&number), sizeof number};
}

std::string old_frame(std::int64_t offset, const std::string& body) {
  const auto sum =
      static_cast<std::uint32_t>(crc32_z(0, reinterpret_cast<const Bytef*>(body.data()), body.size()));
  return big_endian(offset) + big_endian<std::int32_t>(body.size() + 4) + big_endian(sum) + body;
}

std::string old_message(char format, std::int64_t offset, const std::string& value, std::int64_t ms = 5,
                        char attributes = 0) {
  return old_frame(offset, std::string{format, attributes} + (format == 1 ? big_endian(ms) : "") +
                               big_endian(-1) + big_endian<std::int32_t>(value.size()) + value);
}

std::string packed_messages(Codec codec, const std::string& messages) {
  return std::string(as_text(kafka::compress(codec, as_bytes(messages))->bytes()));
}

// OFFSET@TIME=VALUE of each record, a bar behind each batch, and a question mark for other bytes.
std::string converted(const std::string& records) {
  const Slice all = without_old_messages(Slice::copy_of(as_bytes(records)));
  std::string shown;
  for (Bytes rest = all.bytes(); !rest.empty(); shown += "|") {
    const auto batch = RecordBatchView::parse(rest);
    if (!batch || batch->crc() != batch->computed_crc()) return shown + "?";
    EXPECT_TRUE(kafka::unpack_each(*batch, 1U << 20, [&](const RecordBatchView::Record& record) {
      shown += fmt::format("{}@{}={} ", batch->base_offset().value + record.offset_delta, record.timestamp,
                           as_text(record.value.value_or(Bytes())));
      return true;
    }));
    rest = rest.subspan(batch->size());
  }
  return shown;
}

TEST(OldMessages, OffsetsAndTimesStayBetweenNewBatches) {
  const RecordToBuild record{"k", "new", 3};
  const std::string batch(as_text(build_batch({&record, 1}).bytes()));
  EXPECT_EQ(converted(batch + old_message(0, 4, "a") + old_message(1, 9, "b") +
                      old_message(1, 10, "c", 6, 8) + batch),
            "0@3=new |4@-1=a 9@5=b |10@6=c |0@3=new |");
}

TEST(OldMessages, CompressedOnesGetTheirOffsetsAndTheTimeOfTheAppend) {
  for (const Codec codec : {Codec::kGzip, Codec::kSnappy, Codec::kLz4}) {
    const auto bits = static_cast<char>(codec);
    const std::string relative = packed_messages(codec, old_message(1, 0, "a") + old_message(1, 2, "b", 6));
    EXPECT_EQ(converted(old_message(1, 12, relative, 9, bits)), "10@5=a 12@6=b |");
    EXPECT_EQ(converted(old_message(1, 12, relative, 9, bits | 8)), "10@9=a 12@9=b |");
    std::string absolute = packed_messages(codec, old_message(0, 10, "a") + old_message(0, 12, "b"));
    if (codec == Codec::kLz4) absolute[6] ^= 1;
    EXPECT_EQ(converted(old_message(0, 12, absolute, 0, bits)), "10@-1=a 12@-1=b |");
  }
}

TEST(OldMessages, ACutOneIsLeftOutButADamagedOneIsNotPassed) {
  const std::string first = old_message(1, 0, "a");
  std::string second = old_message(1, 1, "b");
  for (std::size_t size = 0; size < second.size(); ++size)
    EXPECT_EQ(converted(first + second.substr(0, size)), "0@5=a |");
  second.back() ^= 1;
  EXPECT_EQ(converted(first + second + old_message(1, 2, "c")), "0@5=a |?");
}

TEST(OldMessages, RandomFieldsWithRightChecksumsGiveSoundBatchesOrStop) {
  Prng prng(1);
  const auto changed = [&](const std::string& message) {
    std::string body = message.substr(16);
    if (prng.next() % 2 == 0) body[prng.next() % body.size()] = static_cast<char>(prng.next());
    const std::uint64_t shift = prng.next() % 64;
    return old_frame(static_cast<std::int64_t>(prng.next() >> shift), body);
  };
  for (int round = 0; round < 2000; ++round) {
    const char format = round % 2;
    std::string two = changed(old_message(format, 0, "a"));
    two += changed(old_message(format, 0, "b"));
    EXPECT_NE(converted(two), "");
    EXPECT_NE(converted(changed(old_message(format, 0, packed_messages(Codec::kSnappy, two), 5, 2))), "");
  }
}

}  // namespace
}  // namespace kontiki::mirror
