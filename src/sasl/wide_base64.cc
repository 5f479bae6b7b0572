#include "sasl/wide_base64.h"

#include <array>
#include <bit>
#include <cstdint>
#include <cstring>

#if defined(__x86_64__)
#include <immintrin.h>
#endif

namespace kontiki::sasl {

#if defined(__x86_64__)
namespace {

constexpr std::size_t kBlockDigits = 32;
constexpr std::size_t kBlockBytes = 24;
constexpr std::size_t kAheadBytes =
    4096;  // there lie the next texts of a body, and their places in a batch; a prefetch never faults

// The tables are indexed by half a byte. Each half of a register has its own copy.
using NibbleTable = std::array<std::int8_t, 16>;

// By the low half of a character: bit i is set if the character with the high half i is a digit.
constexpr NibbleTable kHighHalvesOfDigits = [] {
  NibbleTable table{};
  for (const char c : std::string_view("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/"))
    table.at(c & 15) = static_cast<std::int8_t>(table.at(c & 15) | 1 << (c >> 4));
  return table;
}();
constexpr NibbleTable kBitOfHighHalf{1, 2, 4, 8, 16, 32, 64, -128};
// By the high half: the digit's value less its character. '/' shares its half with '+', and takes the place before.
constexpr NibbleTable kValueLessCharacter{0, 63 - '/', 62 - '+', 52 - '0', -'A', -'A', 26 - 'a', 26 - 'a'};

[[gnu::target("avx2")]] inline __m256i look_up(const NibbleTable& table, __m256i places) {
  return _mm256_shuffle_epi8(_mm256_broadcastsi128_si256(std::bit_cast<__m128i>(table)), places);
}

// Stores 28 bytes, of which 24 count. The result has a zero at the place of each character that is no digit.
[[gnu::target("avx2")]] inline __m256i decode_block(const char* text, std::byte* out) {
  const __m128i big_endian = _mm_setr_epi8(2, 1, 0, 6, 5, 4, 10, 9, 8, 14, 13, 12, -1, -1, -1, -1);
  const __m256i block = _mm256_loadu_si256(reinterpret_cast<const __m256i_u*>(text));
  const __m256i high = _mm256_srli_epi32(block, 4) & _mm256_set1_epi8(15);
  const __m256i place = _mm256_add_epi8(high, _mm256_cmpeq_epi8(block, _mm256_set1_epi8('/')));
  const __m256i digits = _mm256_add_epi8(block, look_up(kValueLessCharacter, place));
  // Two digits make 12 bits, and two of those a group of 24.
  const __m256i pairs = _mm256_maddubs_epi16(digits, _mm256_set1_epi16(1 << 8 | 1 << 6));
  const __m256i groups = _mm256_madd_epi16(pairs, _mm256_set1_epi32(1 << 16 | 1 << 12));
  const __m256i bytes = _mm256_shuffle_epi8(groups, _mm256_broadcastsi128_si256(big_endian));
  _mm_storeu_si128(reinterpret_cast<__m128i_u*>(out), _mm256_castsi256_si128(bytes));
  _mm_storeu_si128(reinterpret_cast<__m128i_u*>(out + 12), _mm256_extracti128_si256(bytes, 1));
  // A look-up takes the low half of its index, and gives zero for an index above 127.
  return look_up(kHighHalvesOfDigits, block) & look_up(kBitOfHighHalf, high);
}

[[gnu::target("avx2")]] bool decode_with_avx2(std::string_view text, std::byte* out) {
  __m256i least = _mm256_set1_epi8(-1);
  const char* at = text.data();
  const char* const last = at + text.size() - kBlockDigits;
  std::byte* to = out;
  for (; last - at > std::ptrdiff_t{kBlockDigits}; at += 2 * kBlockDigits, to += 2 * kBlockBytes) {
    __builtin_prefetch(at + kAheadBytes);
    __builtin_prefetch(to + kAheadBytes, 1);
    least = _mm256_min_epu8(least, decode_block(at, to));
    least = _mm256_min_epu8(least, decode_block(at + kBlockDigits, to + kBlockBytes));
  }
  if (at < last) least = _mm256_min_epu8(least, decode_block(at, to));
  // The last block overlaps the one before it by up to seven groups. So that one has stored at most one byte too many.
  std::array<std::byte, kBlockBytes + 4> end;
  least = _mm256_min_epu8(least, decode_block(last, end.data()));
  to = out + text.size() / 4 * 3 - kBlockBytes;
  std::memcpy(to, end.data(), kBlockBytes / 2);
  std::memcpy(to + kBlockBytes / 2, &end[kBlockBytes / 2], kBlockBytes / 2);
  return _mm256_movemask_epi8(_mm256_cmpeq_epi8(least, _mm256_setzero_si256())) == 0;
}

}  // namespace

bool decode_base64_blocks(std::string_view text, std::byte* out) {
  return text.size() >= kBlockDigits && __builtin_cpu_supports("avx2") != 0 && decode_with_avx2(text, out);
}
#else
bool decode_base64_blocks(std::string_view, std::byte*) {
  return false;
}
#endif

}  // namespace kontiki::sasl
