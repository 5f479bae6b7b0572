// A cut at either end of a text splits no character.
#include "base/utf8.h"

#include <gtest/gtest.h>

namespace kontiki {
namespace {

// Its characters have one, two, three and four bytes.
constexpr std::string_view kMixedText = "a\u00e9\u20ac\U0001F600";

TEST(Utf8, TheHeadEndsWithTheLastCharacterThatFits) {
  const std::size_t sizes[] = {0, 1, 1, 3, 3, 3, 6, 6, 6, 6, 10, 10};
  for (std::size_t most = 0; most < std::size(sizes); ++most)
    EXPECT_EQ(utf8_head(kMixedText, most), kMixedText.substr(0, sizes[most])) << most;
}

TEST(Utf8, TheTailBeginsWithTheFirstCharacterThatFits) {
  const std::size_t sizes[] = {0, 0, 0, 0, 4, 4, 4, 7, 7, 9, 10, 10};
  for (std::size_t most = 0; most < std::size(sizes); ++most)
    EXPECT_EQ(utf8_tail(kMixedText, most), kMixedText.substr(kMixedText.size() - sizes[most])) << most;
}

TEST(Utf8, AWrongByteIsFoundAtAnyPlaceOfALongText) {
  for (std::size_t at = 0; at <= 100; ++at) {
    EXPECT_TRUE(is_utf8(std::string(100, 'a').insert(at, kMixedText))) << at;
    EXPECT_FALSE(is_utf8(std::string(100, 'a').insert(at, "\x80"))) << at;
    EXPECT_FALSE(is_utf8(std::string(kMixedText) + std::string(100, 'a').insert(at, "\xc3"))) << at;
  }
}

TEST(Utf8, BytesThatAreNoTextLoseThreeMoreAtMost) {
  const std::string bytes(100, '\x80');
  EXPECT_EQ(utf8_head(bytes, 50).size(), 47U);
  EXPECT_EQ(utf8_tail(bytes, 50).size(), 47U);
}

}  // namespace
}  // namespace kontiki
