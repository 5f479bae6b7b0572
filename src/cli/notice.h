// print_notice: writes text that is no result, such as a warning or progress, mostly to standard error. Any thread.
#pragma once

#include <fmt/core.h>

#include <cstdio>
#include <string>
#include <utility>

namespace kontiki::cli {

// Unlike fmt::print(), it does not throw if the write fails. A command must finish its work when the reader of its
// standard error has ended, and it has no other place to report that failure.
template <class... Arguments>
void print_notice(std::FILE* stream, fmt::format_string<Arguments...> format, Arguments&&... arguments) {
  const std::string text = fmt::format(format, std::forward<Arguments>(arguments)...);
  std::fwrite(text.data(), 1, text.size(), stream);
}

}  // namespace kontiki::cli
