#include "model/error_line.h"

#include "base/utf8.h"

#include <algorithm>

namespace kontiki {

std::string_view error_class(std::string_view line) {
  const auto is_upper = [](char c) { return c >= 'A' && c <= 'Z'; };
  const auto is_of_name = [&](char c) {
    return is_upper(c) || (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '_' || c == '.' ||
           c == '$';
  };
  const std::string_view name(line.begin(), std::ranges::find_if_not(line, is_of_name));
  // Python has classes such as socket.gaierror.
  const bool is_class = std::ranges::any_of(name, is_upper) || name.ends_with("error");
  return is_class && line.substr(name.size()).starts_with(": ") ? name : std::string_view();
}

std::string error_place(std::string_view trace) {
  std::size_t at = trace.rfind("\n  File \"");
  if (at == std::string_view::npos) at = std::min(trace.find("\n    at "), trace.find("\n\tat "));
  if (at == std::string_view::npos) return {};
  trace.remove_prefix(at + 1);
  return short_text(trace.substr(0, trace.find('\n')), kErrorLineBytesMax);
}

}  // namespace kontiki
