// Prints a sentence of kafka_client/warnings.h.
#pragma once

#include "base/printable.h"
#include "cli/notice.h"
#include "commands/terminal/shared.h"
#include "kafka_client/warnings.h"

#include <fmt/format.h>

#include <string>

namespace kontiki::commands {

// Returns whether there was a warning.
inline bool print_warning(Io& io, const coro::Outcome<std::string>& warning) {
  if (!warning || warning->empty()) return false;
  cli::print_notice(io.err, "kontiki: warning: {}\n", kontiki::printable(*warning));
  return true;
}

}  // namespace kontiki::commands
