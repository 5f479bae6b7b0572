// The parts of cli/ that commands and backups use, under names of this module.
#pragma once

#include "cli/command.h"
#include "cli/exit_code.h"
#include "cli/syntax.h"

#include <string>
#include <utility>

namespace kontiki::toolkit {

using cli::catch_interrupts;
using cli::Command;
using cli::ExitCode;
using cli::fail;
using cli::Failure;
using cli::interrupted;
using cli::Io;
using cli::Outcome;
using cli::Syntax;

inline unexpected<Failure> failed(ExitCode code, std::string message) {
  return unexpected(Failure{code, std::move(message)});
}

}  // namespace kontiki::toolkit
