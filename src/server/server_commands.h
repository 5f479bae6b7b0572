// The commands that need no cluster: `server` is a broker, `log dump` and `recover` work on the files of a stopped one.
// One thread.
#pragma once

#include "cli/command.h"

namespace kontiki::server {

// Each adds its subcommands to `app`; parsing one of them sets `selected`.
void add_server_command(CLI::App& app, cli::Command& selected);
void add_log_commands(CLI::App& app, cli::Command& selected);
void add_recover_command(CLI::App& app, cli::Command& selected);
void add_metrics_commands(CLI::App& app, cli::Command& selected);

}  // namespace kontiki::server
