#include "schema/common/decoding.h"

#include "base/utf8.h"
#include "sasl/crypto.h"
#include "schema/common/json_tree.h"

#include <algorithm>

namespace kontiki::schema {

std::string_view DataReader::take(std::uint64_t bytes) {
  if (bytes > rest_.size()) throw Fault{"the data ends too early"};
  const std::string_view taken = rest_.substr(0, bytes);
  rest_.remove_prefix(bytes);
  return taken;
}

std::uint64_t DataReader::varint() {
  std::uint64_t value = 0;
  for (int shift = 0; shift < 64; shift += 7) {
    const std::uint64_t byte = static_cast<unsigned char>(take(1).front());
    if (shift == 63 && byte > 1) break;
    value |= (byte & 0x7F) << shift;
    if (byte < 0x80) return value;
  }
  throw Fault{"a number has more than 64 bits"};
}

std::int64_t DataReader::zigzag() {
  const std::uint64_t value = varint();
  return static_cast<std::int64_t>(value >> 1) ^ -static_cast<std::int64_t>(value & 1);
}

std::size_t decoded_bytes_max(std::size_t data_bytes) {
  return std::min(kDecodedBytesMax, (64u << 10) + 1024 * data_bytes);
}

void JsonOutput::open(char bracket) {
  Allowance(kDepthMax, "values within each other").spend(++depth_);
  literal({&bracket, 1});
}

void JsonOutput::close(char bracket) {
  --depth_;
  bytes_.spend();
  text_ += bracket;
}

void JsonOutput::key(std::string_view name) {
  string(name);
  bytes_.spend();
  text_ += ':';
}

void JsonOutput::literal(std::string_view text) {
  const bool needs_comma = !text_.empty() && !std::string_view("[{:").contains(text_.back());
  bytes_.spend(text.size() + (needs_comma ? 1 : 0));
  if (needs_comma) text_ += ',';
  text_ += text;
}

void JsonOutput::string(std::string_view text) {
  if (!is_utf8(text)) throw Fault{"a string is not UTF-8"};
  literal(json_string(text));
}

void JsonOutput::bytes(std::string_view data) {
  string(sasl::to_base64(data));
}

void JsonOutput::decimal(std::string_view unscaled, std::int64_t scale) {
  if (unscaled.empty() || unscaled.size() > 64 || scale < 0 || scale > 200) return bytes(unscaled);
  const bool is_negative = (unscaled.front() & 0x80) != 0;
  std::string digits(static_cast<std::size_t>(scale) + 1, '0');  // the lowest first
  const auto multiply_and_add = [&digits](int factor, int carry) {
    for (std::size_t i = 0; i < digits.size() || carry > 0; ++i, carry /= 10) {
      if (i == digits.size()) digits += '0';
      carry += (digits[i] - '0') * factor;
      digits[i] = static_cast<char>('0' + carry % 10);
    }
  };
  for (const char byte : unscaled) multiply_and_add(256, (is_negative ? ~byte : byte) & 0xFF);
  if (is_negative) multiply_and_add(1, 1);
  if (scale > 0) digits.insert(static_cast<std::size_t>(scale), 1, '.');
  if (is_negative) digits += '-';
  std::ranges::reverse(digits);
  literal(digits);
}

}  // namespace kontiki::schema
