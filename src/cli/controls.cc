#include "cli/controls.h"

namespace kontiki::cli {

std::string without_controls(std::string_view text, std::string_view kept) {
  std::string shown;
  for (const char one : text) {
    const auto byte = static_cast<unsigned char>(one);
    if (byte >= 0x80 && byte <= 0x9f && shown.ends_with('\xc2'))
      shown.back() = '?';
    else
      shown += (byte < ' ' || byte == 0x7f) && !kept.contains(one) ? '?' : one;
  }
  return shown;
}

}  // namespace kontiki::cli
