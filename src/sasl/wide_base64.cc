#include "sasl/wide_base64.h"

#if defined(__x86_64__)
#include <immintrin.h>
#endif

namespace kontiki::sasl {

#if defined(__x86_64__)
namespace {

constexpr std::size_t kBlockDigits = 32;

// For each character from `first` to `last`, one more than its value, where `first` has `value`. Zero for the others.
[[gnu::target("avx2")]] inline __m256i digits_between(__m256i text, char first, char last, int value) {
  const __m256i inside =
      _mm256_and_si256(_mm256_cmpgt_epi8(text, _mm256_set1_epi8(static_cast<char>(first - 1))),
                       _mm256_cmpgt_epi8(_mm256_set1_epi8(static_cast<char>(last + 1)), text));
  return _mm256_and_si256(inside,
                          _mm256_add_epi8(text, _mm256_set1_epi8(static_cast<char>(value + 1 - first))));
}

[[gnu::target("avx2")]] std::size_t decode_with_avx2(std::string_view text, char* out) {
  const __m128i big_endian = _mm_setr_epi8(2, 1, 0, 6, 5, 4, 10, 9, 8, 14, 13, 12, -1, -1, -1, -1);
  std::size_t at = 0;
  // A block stores 28 bytes, of which 24 count. So the last block of the text is left to the caller.
  for (; at + 2 * kBlockDigits <= text.size(); at += kBlockDigits, out += 24) {
    const __m256i block = _mm256_loadu_si256(reinterpret_cast<const __m256i_u*>(text.data() + at));
    const __m256i raised = digits_between(block, 'A', 'Z', 0) | digits_between(block, 'a', 'z', 26) |
                           digits_between(block, '0', '9', 52) | digits_between(block, '+', '+', 62) |
                           digits_between(block, '/', '/', 63);
    const __m256i digits = _mm256_sub_epi8(raised, _mm256_set1_epi8(1));
    if (_mm256_movemask_epi8(digits) != 0) break;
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
