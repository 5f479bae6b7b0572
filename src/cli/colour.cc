#include "cli/colour.h"

#include <fmt/format.h>

#include <cstdlib>
#include <unistd.h>

namespace kontiki::cli {

std::string coloured(std::FILE* file, Colour colour, std::string_view text) {
  const char* off = std::getenv("NO_COLOR");
  const char* terminal = std::getenv("TERM");
  const bool is_plain = (off != nullptr && *off != '\0') || terminal == nullptr ||
                        std::string_view(terminal) == "dumb" || ::isatty(fileno(file)) != 1;
  return is_plain ? std::string(text) : fmt::format("\x1b[{}m{}\x1b[0m", static_cast<int>(colour), text);
}

}  // namespace kontiki::cli
