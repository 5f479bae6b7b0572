#include "broker/admin/topic_pattern.h"

#include "base/limits.h"

#include <fmt/format.h>

#include <algorithm>
#include <re2/re2.h>

namespace kontiki::broker {
namespace {

// Reads the pattern as a list of a shell's patterns.
std::string respelled_pattern(std::string pattern) {
  re2::RE2::GlobalReplace(&pattern, "['\"]|^ +| +$", "");
  re2::RE2::GlobalReplace(&pattern, "[ ,;|]+", "|");
  re2::RE2::GlobalReplace(&pattern, R"((^|[^.])\*+)", R"(\1.*)");
  return pattern;
}

bool matches_some_name(const std::string& pattern, const std::vector<std::string>& names) {
  const re2::RE2 expression(pattern, re2::RE2::Quiet);
  return std::ranges::any_of(names,
                             [&](const std::string& name) { return re2::RE2::FullMatch(name, expression); });
}

}  // namespace

AdminResult<void> check_topic_pattern(const std::string& pattern) {
  if (pattern.size() > limits::kMetadataTextBytesMax)
    return refused(
        kafka::ErrorCode::kInvalidRequest,
        fmt::format("The expression for topics may have {} bytes.", limits::kMetadataTextBytesMax));
  const re2::RE2 expression(pattern, re2::RE2::Quiet);
  if (expression.ok()) return {};
  const std::string other = respelled_pattern(pattern);
  return refused(
      kafka::ErrorCode::kInvalidRegularExpression,
      fmt::format("The expression for topics is not valid: {}.{}", expression.error(),
                  re2::RE2(other, re2::RE2::Quiet).ok() ? fmt::format(" Write '{}'.", other) : ""));
}

std::optional<std::string> unmatched_pattern(std::string_view flag, const std::string& pattern,
                                             const std::vector<std::string>& names) {
  if (pattern.empty() || matches_some_name(pattern, names)) return std::nullopt;
  const std::string warning =
      fmt::format("{} '{}' matches no topic. It is a regular expression for whole names.", flag, pattern);
  const std::string plain = respelled_pattern(pattern);
  const std::string part = plain.contains('|') ? fmt::format("({})", plain) : plain;
  for (const char* mode : {"", "(?i)"})
    for (const std::string& other : {plain, part + ".*", fmt::format(".*{}.*", part)})
      if (matches_some_name(mode + other, names))
        return fmt::format("{} '{}{}' would match.", warning, mode, other);
  return warning;
}

}  // namespace kontiki::broker
