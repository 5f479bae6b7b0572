// printable: makes text that a client has chosen safe for a line of the log or a label of a metric.
#pragma once

#include "base/utf8.h"

#include <fmt/format.h>

#include <string>
#include <string_view>

namespace kontiki {

// Writes control characters as \xNN. If the text is not UTF-8, the same goes for all bytes above 127.
inline std::string printable(std::string_view text) {
  const bool is_text = is_utf8(text);
  std::string out;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte < 0x20 || byte == 0x7f || (byte > 0x7f && !is_text))
      out += fmt::format("\\x{:02x}", byte);
    else
      out += c;
  }
  return out;
}

}  // namespace kontiki
