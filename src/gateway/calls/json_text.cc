#include "gateway/calls/json_text.h"

#include "base/utf8.h"

#include <boost/json/serialize.hpp>

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>
#include <cstring>

namespace kontiki::gateway {
namespace {

// The vector type gives vector instructions at every level of optimisation.
using ByteBlock [[gnu::vector_size(16)]] = unsigned char;
constexpr std::size_t kBlockBytes = sizeof(ByteBlock);
constexpr std::size_t kEscapedBytesMax = 6;   // of one byte
constexpr std::size_t kEscapedAtOnce = 2048;  // bytes

// One bit for each of the next 16 bytes that needs an escape.
[[gnu::always_inline]] inline unsigned escapes_in_block(const char* bytes) {
  static_assert(std::endian::native == std::endian::little);
  constexpr std::uint64_t kBitOfEachByte = 0x8040'2010'0804'0201, kSumOfBytes = 0x0101'0101'0101'0101;
  ByteBlock block;
  std::memcpy(&block, bytes, kBlockBytes);
  const auto [low, high] =
      std::bit_cast<std::array<std::uint64_t, 2>>((block < ' ') | (block == '"') | (block == '\\'));
  if ((low | high) == 0) return 0;
  return static_cast<unsigned>(((low & kBitOfEachByte) * kSumOfBytes >> 56) |
                               ((high & kBitOfEachByte) * kSumOfBytes >> 56 << 8));
}

char* write_control(char byte, char* out) {
  constexpr std::string_view kNamed = "\b\t\n\f\r", kNames = "btnfr", kDigits = "0123456789abcdef";
  const std::size_t named = kNamed.find(byte);
  if (named != std::string_view::npos) return std::ranges::copy(std::array{'\\', kNames[named]}, out).out;
  return std::ranges::copy(std::array{'\\', 'u', '0', '0', kDigits[byte >> 4], kDigits[byte & 15]}, out).out;
}

[[gnu::always_inline]] inline char* write_escaped(char byte, char* out) {
  if (static_cast<unsigned char>(byte) < ' ') return write_control(byte, out);
  *out = '\\';
  out += byte == '"' || byte == '\\' ? 1 : 0;
  *out = byte;
  return out + 1;
}

// Whole blocks are copied, and the next copy writes over their rest. So it may write a block beyond the end that it returns.
char* write_escaped(std::string_view bytes, char* out) {
  const char* at = bytes.data();
  const char* const end = at + bytes.size();
  for (; static_cast<std::size_t>(end - at) >= 2 * kBlockBytes; at += kBlockBytes) {
    std::size_t done = 0;
    for (unsigned escapes = escapes_in_block(at); escapes != 0; escapes &= escapes - 1) {
      const auto place = static_cast<std::size_t>(std::countr_zero(escapes));
      std::memcpy(out, at + done, kBlockBytes);
      out = write_escaped(at[place], out + (place - done));
      done = place + 1;
    }
    std::memcpy(out, at + done, kBlockBytes);
    out += kBlockBytes - done;
  }
  for (; at != end; ++at) out = write_escaped(*at, out);
  return out;
}

}  // namespace

void append_json_string(std::string& text, std::string_view utf8) {
  std::array<char, kEscapedAtOnce * kEscapedBytesMax + kBlockBytes> escaped;
  text += '"';
  for (std::size_t at = 0; at < utf8.size(); at += kEscapedAtOnce)
    text.append(escaped.data(),
                write_escaped(utf8.substr(at, kEscapedAtOnce), escaped.data()) - escaped.data());
  text += '"';
}

std::string json_text(const boost::json::value& value) {
  return as_utf8(boost::json::serialize(value));
}

}  // namespace kontiki::gateway
