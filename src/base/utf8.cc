#include "base/utf8.h"

#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>

namespace kontiki {
namespace {

constexpr std::size_t kCharacterBytesMax = 4;

bool continues_character(char byte) {
  return (byte & 0xc0) == 0x80;
}

// Length of the UTF-8 sequence that begins `text`; 0 if it is none.
std::size_t sequence_bytes(std::string_view text) {
  const auto at = [&](std::size_t i) { return static_cast<unsigned char>(text[i]); };
  const auto continues = [&](std::size_t i, unsigned low = 0x80, unsigned high = 0xBF) {
    return i < text.size() && at(i) >= low && at(i) <= high;
  };
  const unsigned first = at(0);
  if (first < 0x80) return 1;
  if (first >= 0xC2 && first <= 0xDF) return continues(1) ? 2 : 0;
  if (first >= 0xE0 && first <= 0xEF) {
    const unsigned low = first == 0xE0 ? 0xA0 : 0x80;
    const unsigned high = first == 0xED ? 0x9F : 0xBF;
    return continues(1, low, high) && continues(2) ? 3 : 0;
  }
  if (first >= 0xF0 && first <= 0xF4) {
    const unsigned low = first == 0xF0 ? 0x90 : 0x80;
    const unsigned high = first == 0xF4 ? 0x8F : 0xBF;
    return continues(1, low, high) && continues(2) && continues(3) ? 4 : 0;
  }
  return 0;
}

std::string_view behind_ascii(std::string_view text) {
  constexpr std::uint64_t kHighBits = 0x8080'8080'8080'8080;
  for (std::array<std::uint64_t, 4> words{}; text.size() >= sizeof(words);
       text.remove_prefix(sizeof(words))) {
    std::memcpy(words.data(), text.data(), sizeof(words));
    if (((words[0] | words[1] | words[2] | words[3]) & kHighBits) != 0) break;
  }
  while (!text.empty() && static_cast<unsigned char>(text.front()) < 0x80) text.remove_prefix(1);
  return text;
}

}  // namespace

bool is_utf8(std::string_view text) {
  while (!text.empty()) {
    const std::size_t n = sequence_bytes(text);
    if (n == 0) return false;
    text = n == 1 ? behind_ascii(text) : text.substr(n);
  }
  return true;
}

std::string as_utf8(std::string text) {
  if (is_utf8(text)) return text;
  std::string mended;
  for (std::string_view rest = text; !rest.empty();) {
    const std::size_t n = sequence_bytes(rest);
    mended += n == 0 ? "\xEF\xBF\xBD" : rest.substr(0, n);
    rest.remove_prefix(n == 0 ? 1 : n);
  }
  return mended;
}

std::string_view utf8_head(std::string_view text, std::size_t bytes_max) {
  if (text.size() <= bytes_max) return text;
  std::size_t size = bytes_max;
  while (size > 0 && bytes_max - size < kCharacterBytesMax - 1 && continues_character(text[size])) --size;
  return text.substr(0, size);
}

std::string_view utf8_tail(std::string_view text, std::size_t bytes_max) {
  if (text.size() <= bytes_max) return text;
  text.remove_prefix(text.size() - bytes_max);
  while (!text.empty() && bytes_max - text.size() < kCharacterBytesMax - 1 &&
         continues_character(text.front()))
    text.remove_prefix(1);
  return text;
}

std::string short_text(std::string_view text, std::size_t bytes_max) {
  const std::string mended = as_utf8(std::string(text.substr(0, bytes_max + kCharacterBytesMax)));
  return std::string(utf8_head(mended, bytes_max));
}

}  // namespace kontiki
