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

std::string bare_error(std::string_view line) {
  const std::string_view name = error_class(line);
  if (name.empty()) return std::string(line);
  line.remove_prefix(name.size() + 2);
  std::string bare(line.substr(0, line.find(kBeforeErrorDetails)));
  if (name == "KeyError" || name == "SystemExit") bare.append(" (").append(name).append(")");
  return bare;
}

bool is_same_error(std::string_view filter, std::string_view line) {
  if (filter == line || filter.empty()) return filter == line;
  const std::string bare = bare_error(line);
  if (filter == bare || filter == line.substr(0, line.find(kBeforeErrorDetails))) return true;
  // 0.5.0 has cut a long line elsewhere, so only the parts that both have can be compared.
  const std::size_t gap = bare.find(kErrorLineGap);
  if (gap == std::string::npos) return false;
  if (!filter.starts_with(bare.substr(0, gap)) &&
      !filter.starts_with(line.substr(0, line.find(kErrorLineGap))))
    return false;
  constexpr std::size_t kCharacterBytesMax = 4;
  const bool lacks_end = !filter.contains(kErrorLineGap) && filter.size() <= kErrorLineBytesMax &&
                         filter.size() + kCharacterBytesMax > kErrorLineBytesMax;
  return lacks_end || filter.ends_with(bare.substr(gap + kErrorLineGap.size()));
}

std::string error_place(std::string_view trace) {
  std::size_t at = trace.rfind("\n  File \"");
  if (at == std::string_view::npos) at = std::min(trace.find("\n    at "), trace.find("\n\tat "));
  if (at == std::string_view::npos) return {};
  trace.remove_prefix(at + 1);
  return short_text(trace.substr(0, trace.find('\n')), kErrorLineBytesMax);
}

}  // namespace kontiki
