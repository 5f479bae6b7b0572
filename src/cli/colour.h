// Colours for text on a terminal.
#pragma once

#include <cstdint>
#include <cstdio>
#include <string>
#include <string_view>

namespace kontiki::cli {

enum class Colour : std::uint8_t { kBold = 1, kRed = 31, kGreen = 32, kYellow = 33 };  // codes of ECMA-48

// Returns `text` unchanged if `file` is no terminal, NO_COLOR is set, or TERM is "dumb".
std::string coloured(std::FILE* file, Colour colour, std::string_view text);

}  // namespace kontiki::cli
