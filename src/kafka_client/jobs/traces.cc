#include "kafka_client/jobs/traces.h"

#include "base/utf8.h"

#include <algorithm>
#include <vector>

namespace kontiki::kafka_client {
namespace {

using TraceLines = std::vector<std::string_view>;

constexpr std::size_t kLinesBehindErrorMax = 8;  // with more, the command has gone on after its trace

std::string_view without_indent(std::string_view line) {
  return line.substr(std::min(line.find_first_not_of(" \t"), line.size()));
}

bool is_indented(std::string_view line) {
  return without_indent(line).size() < line.size();
}

// Without blank ones.
TraceLines lines_of_trace(std::string_view text) {
  TraceLines lines;
  while (!text.empty()) {
    const std::string_view line = text.substr(0, text.find_first_of("\r\n"));
    if (!without_indent(line).empty()) lines.push_back(line);
    text.remove_prefix(std::min(line.size() + 1, text.size()));
  }
  return lines;
}

// The first line without an indent behind the last frame; the count of lines if there is none.
std::size_t python_error_in(const TraceLines& lines) {
  std::size_t at = lines.size();
  while (at > 0 && !lines[at - 1].starts_with("  File \"")) --at;
  if (at == 0) return lines.size();
  while (at < lines.size() && is_indented(lines[at])) ++at;
  return at;
}

bool is_stack_frame(std::string_view line) {
  return is_indented(line) &&
         (without_indent(line).starts_with("at ") || without_indent(line).starts_with("from "));
}

std::string without_middle(std::string text, std::size_t head_bytes, std::string_view gap,
                           std::size_t bytes_max) {
  if (text.size() <= bytes_max) return text;
  std::size_t end_from = text.size() - (bytes_max - head_bytes - gap.size());
  while ((text[end_from] & 0xc0) == 0x80) ++end_from;  // keeps UTF-8 whole
  return short_text(text, head_bytes).append(gap).append(text, end_from);
}

}  // namespace

std::string_view error_line_of_reason(std::string_view reason) {
  const TraceLines lines = lines_of_trace(reason);
  if (lines.empty()) return reason;
  const std::size_t at =
      lines.front().starts_with("Traceback (most recent call last)") ? python_error_in(lines) : 0;
  return at < lines.size() ? lines[at] : lines.front();
}

std::string_view error_line_of_output(std::string_view output) {
  const TraceLines lines = lines_of_trace(output);
  if (lines.empty()) return {};
  if (const std::size_t at = python_error_in(lines);
      at < lines.size() && lines.size() - at <= kLinesBehindErrorMax)
    return lines[at];
  const std::string_view last = lines.back();
  if (last.starts_with("note: run with `RUST_BACKTRACE") && lines.size() > 1) return lines[lines.size() - 2];
  if (!is_indented(last) && last != "}" && !last.starts_with("Node.js v") &&
      !last.starts_with("exit status "))
    return {};
  for (std::size_t at = lines.size() - 1; at-- > 0;)
    if (lines[at].starts_with("panic: ") ||
        (!is_indented(lines[at]) && !lines[at].starts_with("Caused by: ") && is_stack_frame(lines[at + 1])))
      return lines[at];
  return {};
}

std::string short_error_line(std::string_view line) {
  constexpr std::size_t kHeadBytes = 115;
  return without_middle(as_utf8(std::string(line)), kHeadBytes, kErrorLineGap, kErrorLineBytesMax);
}

std::string short_trace(std::string_view trace, std::size_t bytes_max) {
  constexpr std::string_view kGap = "\n[...]\n";
  if (!trace.contains('\n')) return short_text(trace, bytes_max);
  return without_middle(as_utf8(std::string(trace)), (bytes_max - kGap.size()) / 2, kGap, bytes_max);
}

}  // namespace kontiki::kafka_client
