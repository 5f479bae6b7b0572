#include "kafka_client/jobs/traces.h"

#include "base/utf8.h"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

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

// Pydantic's list of fields and a list in JSON end so, however long they are.
bool may_end_message(std::string_view line) {
  return is_indented(line) || line == "]";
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

// Node prints a message of several lines between the class and the first frame. `last` is the line before that frame.
std::size_t start_of_message(const TraceLines& lines, std::size_t last) {
  for (std::size_t at = last + 1; at-- > 0 && !is_stack_frame(lines[at]);) {
    const std::string_view name = error_class(lines[at]);
    // A label such as "HINT: " is part of the message.
    if (!name.empty() && std::ranges::none_of(name, [](char c) { return c >= 'a' && c <= 'z'; })) continue;
    if (name.ends_with("Error") || name.ends_with("Exception") ||
        (at > 0 && without_indent(lines[at - 1]) == "^"))
      return at;
    if (!name.empty() && at == last) break;
  }
  return last;
}

// Zod's message is a JSON list of issues. The result is empty for any other text.
std::string issues_in(const std::string& message) {
  boost::system::error_code error;
  boost::json::value parsed = boost::json::parse(message, error);
  if (!parsed.is_array()) return {};
  std::string all;
  for (boost::json::value& issue : parsed.get_array()) {
    if (!issue.is_object() || !issue.get_object()["message"].is_string()) return {};
    std::string path;
    if (const boost::json::array* steps = issue.get_object()["path"].if_array())
      for (const boost::json::value& step : *steps)
        path.append(path.empty() ? "" : ".")
            .append(step.is_string() ? std::string(step.get_string()) : boost::json::serialize(step));
    all.append(all.empty() ? "" : "; ").append(path).append(path.empty() ? "" : ": ");
    all += std::string_view(issue.get_object()["message"].get_string());
  }
  std::ranges::replace(all, '\n', ' ');
  return all;
}

// Pydantic and SQLAlchemy add the input and a link. PostgreSQL marks a column with a line of its own.
std::string details_in(const TraceLines& lines) {
  std::string details;
  for (std::string_view line : lines) {
    line = without_indent(line.substr(0, line.find(" [type=")));
    if (line.starts_with("[SQL: ") || line.starts_with("(Background on this error")) break;
    if (line.empty() || line == "^" || line.starts_with("For further information")) continue;
    details.append(details.empty() ? "" : " ").append(line.substr(0, line.find_last_not_of(" \t") + 1));
  }
  return details;
}

std::string without_middle(std::string text, std::size_t head_bytes, std::string_view gap,
                           std::size_t bytes_max) {
  if (text.size() <= bytes_max) return text;
  return short_text(text, head_bytes)
      .append(gap)
      .append(utf8_tail(text, bytes_max - head_bytes - gap.size()));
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
      at < lines.size() && (lines.size() - at <= kLinesBehindErrorMax || may_end_message(lines.back())))
    return lines[at];
  const std::string_view last = lines.back();
  if (last.starts_with("note: run with `RUST_BACKTRACE") && lines.size() > 1) return lines[lines.size() - 2];
  if (!is_indented(last) && last != "}" && !last.starts_with("Node.js v") &&
      !last.starts_with("exit status "))
    return {};
  for (std::size_t at = lines.size() - 1; at-- > 0;) {
    if (lines[at].starts_with("panic: ")) return lines[at];
    if (!is_indented(lines[at]) && !lines[at].starts_with("Caused by: ") && is_stack_frame(lines[at + 1]))
      return lines[without_indent(lines[at + 1]).starts_with("at ") ? start_of_message(lines, at) : at];
  }
  return {};
}

std::string error_of_output(std::string_view output) {
  const std::string_view line = error_line_of_output(output), name = error_class(line);
  if (name.empty()) return std::string(line);
  TraceLines further = lines_of_trace({line.end(), output.end()});
  further.erase(std::ranges::find_if(further,
                                     [](std::string_view one) {
                                       return is_stack_frame(one) || one.starts_with("note: run with ");
                                     }),
                further.end());
  const std::string details = details_in(further);
  if (details.empty()) return std::string(line);
  const std::string issues = issues_in(std::string(line.substr(name.size() + 1)) + details);
  return issues.empty() ? std::string(line).append(kBeforeErrorDetails).append(details)
                        : std::string(name).append(": ").append(issues);
}

std::string_view last_line_of_output(std::string_view output) {
  const TraceLines lines = lines_of_trace(output);
  return lines.empty() ? std::string_view() : lines.back();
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
