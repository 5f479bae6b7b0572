#include "base/pieces.h"

#include "base/crc32c.h"
#include "base/prng.h"

#include <gtest/gtest.h>

#include <string>

namespace kontiki {
namespace {

std::string joined_text(const std::vector<Slice>& pieces) {
  std::string all;
  for (const Slice& piece : pieces) {
    EXPECT_FALSE(piece.empty());
    all += piece.text();
  }
  return all;
}

TEST(Pieces, HoldTheBytesInTheirOrderAndKnowTheirChecksum) {
  Prng prng(1);
  Pieces pieces;
  for (int round = 0; round < 200; ++round) {
    std::string expected;
    for (auto left = prng.below(100); left > 0; --left) {
      std::string text(prng.below(prng.below(10) == 0 ? 20'000 : 1000), '\0');
      for (char& letter : text) letter = static_cast<char>(prng.below(256));
      expected += text;
      const auto way = prng.below(3);
      if (way == 0) pieces.copy(as_bytes(text));
      if (way == 1) pieces.add(Slice::copy_of(text));
      if (way == 2) pieces.add(Slice::copy_of(text), crc32c(as_bytes(text)));
    }
    ASSERT_EQ(pieces.bytes(), expected.size());
    ASSERT_EQ(pieces.crc(), crc32c(as_bytes(expected)));
    ASSERT_EQ(joined_text(pieces.take()), expected);
  }
}

TEST(Pieces, ShareALongSliceAndTrustItsChecksum) {
  const Slice slice = Slice::copy_of(std::string(Pieces::kCopiedBytesMax + 1, 'x'));
  Pieces pieces;
  pieces.add(slice, 7);
  EXPECT_EQ(pieces.crc(), 7U);
  EXPECT_EQ(pieces.take().at(0).data(), slice.data());
}

}  // namespace
}  // namespace kontiki
