#include "remote/jobs/error_pattern.h"

#include "base/utf8.h"

#include <algorithm>
#include <array>
#include <cstddef>

namespace kontiki::remote {
namespace {

constexpr std::size_t kCutErrorBytesMin = 197;  // an error is cut at 200 bytes, between two characters
constexpr std::size_t kCutPatternStep = 40;
constexpr std::size_t kRandomLettersMin = 7;
constexpr auto kWordsBeforeCodes = std::to_array<std::string_view>(
    {"status", "code", "http", "error", "errno", "exit", "signal", "returned", "response"});
constexpr auto kWordsOfDates = std::to_array<std::string_view>(
    {"Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun", "Jan", "Feb", "Mar", "Apr",
     "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec", "AM",  "PM"});

struct ErrorByte {
  static bool is_digit(char c) { return c >= '0' && c <= '9'; }
  static bool is_upper(char c) { return c >= 'A' && c <= 'Z'; }
  static bool is_lower(char c) { return c >= 'a' && c <= 'z'; }
  static char lowered(char c) { return is_upper(c) ? static_cast<char>(c - 'A' + 'a') : c; }
  static bool is_hex(char c) { return lowered(c) >= 'a' && lowered(c) <= 'f'; }
  static bool is_of_word(char c) {
    return is_digit(c) || is_lower(lowered(c)) || c == '_' || c == '-' || c == '%';
  }
  static bool is_of_mailbox(char c) { return is_of_word(c) || c == '.' || c == '+' || c == '*'; }
  static bool is_of_query(char c) { return !std::string_view(" \"')>").contains(c); }
};

std::string_view leading_bytes(std::string_view text, bool (*belongs)(char)) {
  return {text.begin(), std::ranges::find_if_not(text, belongs)};
}

// As in "status 503", "[Errno 111]" and "Failed: 503 Service Unavailable".
bool is_status_code(std::string_view before, std::string_view word, std::string_view after) {
  if (word.size() > 3 || !std::ranges::all_of(word, ErrorByte::is_digit)) return false;
  if (word.size() == 3 && (before.empty() || before.ends_with(": ") || before.ends_with('\'')) &&
      after.size() > 1 && after[0] == ' ' && ErrorByte::is_upper(after[1]))
    return true;
  before = before.substr(0, before.find_last_not_of(" :='\"") + 1);
  return std::ranges::any_of(kWordsBeforeCodes, [before](std::string_view name) {
    return before.size() >= name.size() &&
           std::ranges::equal(before.substr(before.size() - name.size()), name, {}, ErrorByte::lowered);
  });
}

bool is_changing_word(std::string_view before, std::string_view word, std::string_view after) {
  if (word.ends_with("Error") || word.ends_with("Exception")) return false;
  if (std::ranges::any_of(word, ErrorByte::is_digit)) return !is_status_code(before, word, after);
  // A random id may happen to have no digit, as "cus_NffrFeUfNV" or a part of an IPv6 address.
  const std::string_view tail = word.substr(word.find_last_of("_-") + 1);
  if (!tail.empty() && std::ranges::all_of(tail, ErrorByte::is_hex) &&
      (tail.size() >= kRandomLettersMin || before.ends_with("*:") || before.ends_with("*::")))
    return true;
  if (word.contains('_') && tail.size() >= kRandomLettersMin &&
      std::ranges::count_if(tail, ErrorByte::is_upper) > 1 && std::ranges::any_of(tail, ErrorByte::is_lower))
    return true;
  return std::ranges::count(kWordsOfDates, word) > 0;
}

// The parts of one time, address or list share a star.
void add_star(std::string& pattern) {
  const std::size_t last = pattern.find_last_not_of(".:,/+ ");
  if (last != std::string::npos && pattern[last] == '*') pattern.resize(last);
  pattern += '*';
}

}  // namespace

std::string error_pattern(std::string_view error) {
  std::string pattern;
  for (std::string_view rest = error; !rest.empty();) {
    std::string_view part = leading_bytes(rest, ErrorByte::is_of_word);
    const bool precedes_word = rest.size() > 1 && ErrorByte::is_of_word(rest[1]);
    if (!part.empty()) {
      if (is_changing_word(pattern, part, rest.substr(part.size())))
        add_star(pattern);
      else
        pattern += part;
    } else if (rest[0] == '@' && precedes_word) {
      part = rest.substr(0, 1 + leading_bytes(rest.substr(1), ErrorByte::is_of_mailbox).size());
      while (!pattern.empty() && ErrorByte::is_of_mailbox(pattern.back())) pattern.pop_back();
      add_star(pattern);
    } else if (rest[0] == '?' && precedes_word) {
      part = leading_bytes(rest, ErrorByte::is_of_query);
      pattern += "?*";
    } else {
      part = rest.substr(0, 1);
      pattern += part;
    }
    rest.remove_prefix(part.size());
  }
  // Ids of different lengths move the cut of a long error, so its last words differ.
  if (error.size() >= kCutErrorBytesMin && pattern.size() > kCutPatternStep) {
    pattern = short_text(pattern, (pattern.size() - 1) / kCutPatternStep * kCutPatternStep);
    add_star(pattern);
  }
  // A table does not show outer blanks.
  const std::size_t first = pattern.find_first_not_of(' ');
  return first == std::string::npos ? pattern
                                    : pattern.substr(first, pattern.find_last_not_of(' ') + 1 - first);
}

}  // namespace kontiki::remote
