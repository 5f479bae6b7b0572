// Base64 of every length: the vector instructions take whole blocks, of which the last overlaps.
#include "sasl/crypto.h"

#include <gtest/gtest.h>

#include <span>
#include <string>

namespace kontiki::sasl {
namespace {

TEST(Base64Blocks, EveryLengthFillsItsPlaceAndNoOtherByte) {
  const std::string guard(32, '#');
  std::string bytes;
  for (std::size_t size = 0; size < 300; bytes += static_cast<char>(++size * 37)) {
    const std::string text = to_base64(bytes);
    ASSERT_EQ(decoded_size(text), size);
    std::string out = guard;
    out.append(size, '#').append(guard);
    EXPECT_TRUE(decode_base64(text, std::as_writable_bytes(std::span(out)).subspan(guard.size(), size)));
    EXPECT_EQ(out, std::string(guard).append(bytes).append(guard)) << size;
  }
}

TEST(Base64Blocks, AWrongCharacterIsFoundAtEveryPlaceOfEveryLength) {
  for (std::size_t digits = 4; digits < 200; digits += 4)
    for (std::size_t place = 0; place < digits; ++place)
      for (const char wrong : {'\\', '-', '\0', '\xc1'})
        EXPECT_FALSE(from_base64(std::string(digits, 'A').replace(place, 1, 1, wrong)))
            << digits << " " << place;
}

}  // namespace
}  // namespace kontiki::sasl
