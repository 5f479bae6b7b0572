#include "kafka_client/jobs/error_pattern.h"

#include "base/utf8.h"
#include "model/error_line.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <span>

namespace kontiki::kafka_client {
namespace {

constexpr std::size_t kCutErrorBytesMin = kErrorLineBytesMax - 6;  // a cut leaves characters whole
constexpr std::size_t kCutPatternStep = 40;
constexpr std::size_t kRandomLettersMin = 7;
constexpr auto kWordsBeforeCodes =
    std::to_array<std::string_view>({"status", "code", "http", "error", "errno", "exit", "signal", "returned",
                                     "response", "answered", "responded", "responded with", "replied"});
// A count is followed by a noun, and an id by a colon or a dash.
constexpr auto kWordsAfterCodes =
    std::to_array<std::string_view>({" from ", " to ", " for ", " on ", " at ", " while "});
constexpr auto kWordsBeforeLongCodes = std::to_array<std::string_view>({"error", "errno", "sqlstate"});
constexpr std::size_t kLongCodeBytesMax = 5;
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

bool ends_with_one_of(std::string_view text, std::span<const std::string_view> words) {
  return std::ranges::any_of(words, [text](std::string_view word) {
    return text.size() >= word.size() &&
           std::ranges::equal(text.substr(text.size() - word.size()), word, {}, ErrorByte::lowered);
  });
}

// As in "503 from the bank". HTTP and SMTP begin the codes of failures with 4 or 5.
bool is_leading_failure_code(std::string_view code, std::string_view after) {
  return (code[0] == '4' || code[0] == '5') &&
         std::ranges::any_of(kWordsAfterCodes,
                             [after](std::string_view word) { return after.starts_with(word); });
}

// As in "status 503", "[Errno 111]", "Failed: 503 Service Unavailable", "550 5.1.1", "(550, b'" and "SQLSTATE 40P01".
bool is_status_code(std::string_view before, std::string_view word, std::string_view after) {
  if (word.size() <= kLongCodeBytesMax && (before.ends_with(' ') || before.ends_with('[')) &&
      ends_with_one_of(before.substr(0, before.size() - 1), kWordsBeforeLongCodes))
    return true;
  if (word.size() > 3 || !std::ranges::all_of(word, ErrorByte::is_digit)) return false;
  const bool begins_text =
      before.empty() || before.ends_with(": ") || before.ends_with('\'') || before.ends_with('(');
  const bool precedes_text = after.size() > 2 && after[0] == ' ' &&
                             (ErrorByte::is_upper(after[1]) || (after[1] == word[0] && after[2] == '.'));
  if (word.size() == 3 && begins_text && (precedes_text || after.starts_with(", b'"))) return true;
  if (word.size() == 3 && before.empty() && is_leading_failure_code(word, after)) return true;
  return ends_with_one_of(before.substr(0, before.find_last_not_of(" :='\"") + 1), kWordsBeforeCodes);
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

std::string with_stars(std::string_view error) {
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
    } else if (rest.starts_with(kAnyErrorText)) {
      // As a filter, the pattern would match the errors of other groups.
      part = kAnyErrorText;
      pattern += "<*>";
    } else {
      part = rest.substr(0, 1);
      pattern += part;
    }
    rest.remove_prefix(part.size());
  }
  return pattern;
}

// Ids of different lengths move the cut of a long error, so the words beside the cut differ.
std::size_t steady_bytes_of(const std::string& pattern) {
  return pattern.size() > kCutPatternStep ? (pattern.size() - 1) / kCutPatternStep * kCutPatternStep
                                          : pattern.size();
}

}  // namespace

std::string error_pattern(std::string_view error) {
  return cut_error_pattern(error).text;
}

CutPattern cut_error_pattern(std::string_view error) {
  const bool is_cut = error.size() >= kCutErrorBytesMin;
  std::size_t cut = std::string::npos;
  const std::size_t gap = is_cut ? error.find(kErrorLineGap) : std::string_view::npos;
  std::string pattern = with_stars(error.substr(0, gap));
  if (is_cut && (gap != std::string_view::npos || pattern.size() > kCutPatternStep)) {
    pattern = short_text(pattern, steady_bytes_of(pattern));
    add_star(pattern);
    cut = pattern.size() - 1;
  }
  if (gap != std::string_view::npos) {
    const std::string end = with_stars(error.substr(gap + kErrorLineGap.size()));
    // The kept end begins with a word.
    pattern += end.substr(std::min(end.find(' ', end.size() - steady_bytes_of(end)), end.size()));
  }
  // A table does not show outer blanks.
  const std::size_t first = pattern.find_first_not_of(' ');
  if (first == std::string::npos) return {pattern};
  return {pattern.substr(first, pattern.find_last_not_of(' ') + 1 - first),
          cut == std::string::npos ? cut : cut - first};
}

}  // namespace kontiki::kafka_client
