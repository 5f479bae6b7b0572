#include "records/json_escapes.h"

#include <charconv>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

namespace kontiki::records {
namespace {

constexpr std::size_t kUnitEscapeBytes = 6;
constexpr char kQuoteMask = '\xfe', kBackslashMask = '\xff';
constexpr std::size_t kMaskedBytesMin = 2048;
constexpr std::size_t kMaskedBytesMax = 4u << 20;  // This bounds the copy.
constexpr std::size_t kBytesPerMaskMin = 64;       // The parser is quicker for a text with more escapes.

bool has_rare_escapes(std::string_view text) {
  std::size_t count = 0;
  for (std::size_t at = text.find('\\'); at != text.npos; at = text.find('\\', at + 2))
    if (++count > text.size() / kBytesPerMaskMin) return false;
  return count > 0;
}

struct Escape {
  std::size_t bytes = 1;
  std::optional<std::uint32_t> code_point = {};  // none: it is wrong

  bool is_half() const { return code_point && *code_point >= 0xD800 && *code_point <= 0xDFFF; }
};

std::optional<std::uint32_t> utf16_unit_at(std::string_view text) {
  if (text.size() < kUnitEscapeBytes || !text.starts_with("\\u")) return std::nullopt;
  std::uint32_t unit = 0;
  const char* end = text.data() + kUnitEscapeBytes;
  return std::from_chars(text.data() + 2, end, unit, 16).ptr == end ? std::optional(unit) : std::nullopt;
}

// `text` begins with a backslash.
Escape escape_at(std::string_view text) {
  constexpr std::string_view kLetters = "\"\\/bfnrt";
  constexpr std::string_view kCharacters = "\"\\/\b\f\n\r\t";
  if (text.size() > 1 && kLetters.contains(text[1]))
    return {2, static_cast<std::uint32_t>(kCharacters[kLetters.find(text[1])])};
  const auto first = utf16_unit_at(text);
  if (!first) return {};
  const std::uint32_t second = utf16_unit_at(text.substr(kUnitEscapeBytes)).value_or(0);
  if (*first >> 10 != 0xD800 >> 10 || second >> 10 != 0xDC00 >> 10) return {kUnitEscapeBytes, first};
  return {2 * kUnitEscapeBytes, 0x10000 + ((*first & 0x3FF) << 10) + (second & 0x3FF)};
}

void append_utf8(std::string& text, std::uint32_t code_point) {
  const int further = code_point < 0x80 ? 0 : code_point < 0x800 ? 1 : code_point < 0x10000 ? 2 : 3;
  const std::uint32_t mark = further == 0 ? 0 : 0xFF80u >> further;
  text += static_cast<char>(mark | code_point >> (6 * further));
  for (int i = further - 1; i >= 0; --i) text += static_cast<char>(0x80 | (code_point >> (6 * i) & 0x3F));
}

// `replace` appends what stands for an escape, or returns false to keep it.
std::string with_escapes_replaced(std::string_view text, const auto& replace) {
  std::string replaced;
  replaced.reserve(text.size());
  for (std::size_t at = text.find('\\'); at != text.npos; at = text.find('\\')) {
    replaced += text.substr(0, at);
    const Escape escape = escape_at(text.substr(at));
    if (!replace(escape, replaced)) replaced += text.substr(at, escape.bytes);
    text.remove_prefix(at + escape.bytes);
  }
  replaced += text;
  return replaced;
}

}  // namespace

std::string unescaped(std::string_view text) {
  return with_escapes_replaced(text, [](const Escape& escape, std::string& into) {
    if (!escape.code_point || escape.is_half()) return false;
    append_utf8(into, *escape.code_point);
    return true;
  });
}

std::string without_half_surrogates(std::string_view text) {
  return with_escapes_replaced(text, [](const Escape& escape, std::string& into) {
    if (escape.is_half()) into += "\\ufffd";
    return escape.is_half();
  });
}

std::optional<std::string> with_masked_escapes(std::string_view text) {
  if (text.size() < kMaskedBytesMin || text.size() > kMaskedBytesMax || !has_rare_escapes(text) ||
      has_masks(text))
    return std::nullopt;
  return with_escapes_replaced(text, [](const Escape& escape, std::string& into) {
    const bool is_quote = escape.code_point == std::uint32_t{'"'};
    if (!is_quote && escape.code_point != std::uint32_t{'\\'}) return false;
    into += is_quote ? kQuoteMask : kBackslashMask;
    return true;
  });
}

void unmask(std::span<char> parsed) {
  const std::string_view text(parsed.data(), parsed.size());
  for (const auto& [mask, character] : {std::pair(kQuoteMask, '"'), std::pair(kBackslashMask, '\\')})
    for (std::size_t at = text.find(mask); at != text.npos; at = text.find(mask, at + 1))
      parsed[at] = character;
}

bool has_masks(std::string_view text) {
  return text.contains(kQuoteMask) || text.contains(kBackslashMask);
}

}  // namespace kontiki::records
