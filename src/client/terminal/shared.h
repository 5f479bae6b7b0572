// The parts of cli/ that client commands use, under names of this module.
#pragma once

#include "cli/command.h"
#include "cli/exit_code.h"

namespace kontiki::client {

using cli::add_json_option;
using cli::catch_interrupts;
using cli::client_exit_codes_help;
using cli::Command;
using cli::ExitCode;
using cli::fail;
using cli::Failure;
using cli::interrupted;
using cli::Io;
using cli::Outcome;

}  // namespace kontiki::client
