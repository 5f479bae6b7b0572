#include "sasl/crypto.h"

#include <gtest/gtest.h>

#include <string>

namespace kontiki::sasl {
namespace {

TEST(Base64, ReadsWhatOpenSslWritesAndRefusesEveryOtherByte) {
  std::string bytes;
  for (int byte = 255; byte >= 0; --byte) {
    EXPECT_EQ(from_base64(to_base64(bytes)), bytes);
    bytes += static_cast<char>(byte);
    const bool is_digit = (byte < 128 && std::isalnum(byte) != 0) || byte == '+' || byte == '/';
    for (std::size_t place = 0; place < 7; ++place)
      EXPECT_EQ(from_base64(std::string("AAAAAAAA").replace(place, 1, 1, bytes.back())).has_value(),
                is_digit);
  }
  for (const char* text : {"A", "AAA", "A===", "====", "AA==AAAA"}) EXPECT_FALSE(from_base64(text)) << text;
}

TEST(Base64, ALongTextIsCheckedAtEveryPlace) {
  constexpr std::size_t kDigits = 136;  // three blocks for vector instructions, and a rest
  for (int byte = 0; byte < 256; ++byte) {
    const std::string group = {static_cast<char>(byte), 'A', 'A', 'A'};
    for (std::size_t place = 0; place + 1 < kDigits; ++place) {
      const std::string text = std::string(kDigits, 'A').replace(place, 1, 1, group.front());
      EXPECT_EQ(from_base64(text).transform(to_base64),
                from_base64(group) ? std::optional(text) : std::nullopt);
    }
  }
}

}  // namespace
}  // namespace kontiki::sasl
