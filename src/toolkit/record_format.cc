#include "toolkit/record_format.h"

#include "cli/controls.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <iterator>
#include <system_error>

namespace kontiki::toolkit {
namespace {

constexpr std::string_view kLetters = "sSkKtpoTh%";

void append_headers(std::string& out, const RecordView& record) {
  bool is_first = true;
  for (const auto& [name, value] : record.headers) {
    if (!is_first) out += ',';
    is_first = false;
    out.append(name).append("=").append(value.value_or("NULL"));
  }
}

void append_letter(std::string& out, char letter, const RecordView& record) {
  const auto length = [](const std::optional<std::string_view>& bytes) {
    return bytes ? static_cast<std::int64_t>(bytes->size()) : -1;
  };
  auto end = std::back_inserter(out);
  switch (letter) {
    case 's':
      out.append(record.value.value_or(""));
      break;
    case 'S':
      fmt::format_to(end, "{}", length(record.value));
      break;
    case 'k':
      out.append(record.key.value_or(""));
      break;
    case 'K':
      fmt::format_to(end, "{}", length(record.key));
      break;
    case 't':
      out.append(record.topic);
      break;
    case 'p':
      fmt::format_to(end, "{}", record.partition);
      break;
    case 'o':
      fmt::format_to(end, "{}", record.offset);
      break;
    case 'T':
      fmt::format_to(end, "{}", record.timestamp_ms);
      break;
    case 'h':
      append_headers(out, record);
      break;
    default:
      out += letter;
  }
}

struct Escape {
  char byte = 0;
  std::size_t length = 0;  // 0: the text does not begin with one
};

Escape escape_of(std::string_view text) {
  if (text.size() < 2 || text.front() != '\\') return {};
  switch (text[1]) {
    case 'n':
      return {'\n', 2};
    case 't':
      return {'\t', 2};
    case '\\':
      return {'\\', 2};
    case 'x': {
      unsigned char byte = 0;
      const char* digits = text.data() + 2;
      const char* end = digits + std::min<std::size_t>(2, text.size() - 2);
      const auto read = std::from_chars(digits, end, byte, 16);
      if (read.ec != std::errc{} || read.ptr != digits + 2) return {};
      return {static_cast<char>(byte), 4};
    }
    default:
      return {};
  }
}

}  // namespace

Outcome<void> check_format(std::string_view format) {
  for (std::size_t i = 0; i < format.size(); ++i) {
    if (format[i] != '%') continue;
    ++i;
    if (i < format.size() && kLetters.find(format[i]) != std::string_view::npos) continue;
    return unexpected(Failure{ExitCode::kUsage, fmt::format("--format: '%{}' is unknown; use {}",
                                                            format.substr(i, 1), kFormatHelp)});
  }
  return {};
}

std::string unescaped(std::string_view text) {
  std::string plain;
  while (!text.empty()) {
    const auto [byte, length] = escape_of(text);
    plain += length == 0 ? text.front() : byte;
    text.remove_prefix(std::max<std::size_t>(1, length));
  }
  return plain;
}

void append_formatted(std::string& out, std::string_view format, const RecordView& record,
                      bool is_for_terminal) {
  for (std::size_t i = 0; i < format.size(); ++i) {
    if (format[i] == '%') {
      const std::size_t from = out.size();
      append_letter(out, i + 1 < format.size() ? format[i + 1] : '\0', record);
      if (is_for_terminal)
        out.replace(from, std::string::npos,
                    cli::without_controls(std::string_view(out).substr(from), cli::kLinesAndTabs));
      ++i;
    } else if (const auto [byte, length] = escape_of(format.substr(i)); length > 0) {
      out += byte;
      i += length - 1;
    } else {
      out += format[i];
    }
  }
}

}  // namespace kontiki::toolkit
