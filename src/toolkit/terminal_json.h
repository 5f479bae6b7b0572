// json_for_terminal: keeps users' text in JSON from steering the terminal that shows it. Pure.
#pragma once

#include <fmt/format.h>

#include <string>
#include <string_view>

namespace kontiki::toolkit {

// JSON allows U+007F to U+009F as they are, but terminals obey them. The result has escapes, and the same value.
inline std::string json_for_terminal(std::string_view text) {
  std::string shown;
  for (const char one : text) {
    const auto byte = static_cast<unsigned char>(one);
    const bool ends_control = byte >= 0x80 && byte <= 0x9f && shown.ends_with('\xc2');
    if (ends_control) shown.pop_back();
    if (ends_control || byte == 0x7f)
      shown += fmt::format("\\u{:04x}", byte);
    else
      shown += one;
  }
  return shown;
}

}  // namespace kontiki::toolkit
