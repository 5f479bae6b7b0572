#include "sasl/wide_base64.h"

#include <array>
#include <bit>
#include <cstdint>

#if defined(__x86_64__)
#include <immintrin.h>
#endif

namespace kontiki::sasl {

#if defined(__x86_64__)
namespace {

constexpr std::size_t kBlockDigits = 32;
constexpr std::size_t kAheadBytes = 4096;  // the next texts of a body lie there; a prefetch never faults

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

[[gnu::target("avx2")]] std::size_t decode_with_avx2(std::string_view text, char* out) {
  const __m128i big_endian = _mm_setr_epi8(2, 1, 0, 6, 5, 4, 10, 9, 8, 14, 13, 12, -1, -1, -1, -1);
  std::size_t at = 0;
  // A block stores 28 bytes, of which 24 count. So the last block of the text is left to the caller.
  for (; at + 2 * kBlockDigits <= text.size(); at += kBlockDigits, out += 24) {
    _mm_prefetch(text.data() + at + kAheadBytes, _MM_HINT_T0);
    const __m256i block = _mm256_loadu_si256(reinterpret_cast<const __m256i_u*>(text.data() + at));
    const __m256i low = block & _mm256_set1_epi8(15);
    const __m256i high = _mm256_srli_epi32(block, 4) & _mm256_set1_epi8(15);
    const __m256i is_digit = look_up(kHighHalvesOfDigits, low) & look_up(kBitOfHighHalf, high);
    if (_mm256_movemask_epi8(_mm256_cmpeq_epi8(is_digit, _mm256_setzero_si256())) != 0) break;
    const __m256i place = _mm256_add_epi8(high, _mm256_cmpeq_epi8(block, _mm256_set1_epi8('/')));
    const __m256i digits = _mm256_add_epi8(block, look_up(kValueLessCharacter, place));
    // Two digits make 12 bits, and two of those a group of 24.
    const __m256i pairs = _mm256_maddubs_epi16(digits, _mm256_set1_epi16(1 << 8 | 1 << 6));
    const __m256i groups = _mm256_madd_epi16(pairs, _mm256_set1_epi32(1 << 16 | 1 << 12));
    const __m256i bytes = _mm256_shuffle_epi8(groups, _mm256_broadcastsi128_si256(big_endian));
    _mm_storeu_si128(reinterpret_cast<__m128i_u*>(out), _mm256_castsi256_si128(bytes));
    _mm_storeu_si128(reinterpret_cast<__m128i_u*>(out + 12), _mm256_extracti128_si256(bytes, 1));
  }
  return at;
}

}  // namespace

std::size_t decode_base64_blocks(std::string_view text, char* out) {
  return __builtin_cpu_supports("avx2") != 0 ? decode_with_avx2(text, out) : 0;
}
#else
std::size_t decode_base64_blocks(std::string_view, char*) {
  return 0;
}
#endif

}  // namespace kontiki::sasl
