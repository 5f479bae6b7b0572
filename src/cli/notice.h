// print_notice: writes text that is no result, such as a warning or progress, mostly to standard error. Any thread.
#pragma once

#include "cli/controls.h"

#include <fmt/core.h>

#include <cstdio>
#include <string_view>
#include <utility>

namespace kontiki::cli {

// Unlike fmt::print(), it does not throw if the write fails. A command must finish its work when the reader of its
// standard error has ended, and it has no other place to report that failure.
inline void write_notice(std::FILE* stream, std::string_view exact) {
  std::fwrite(exact.data(), 1, exact.size(), stream);
}

// The same for text that may quote a user or a broker. Its only control characters are line ends and tabs.
template <class... Arguments>
void print_notice(std::FILE* stream, fmt::format_string<Arguments...> format, Arguments&&... arguments) {
  write_notice(stream,
               without_controls(fmt::format(format, std::forward<Arguments>(arguments)...), kLinesAndTabs));
}

}  // namespace kontiki::cli
