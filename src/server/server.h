// The broker as a process: the composition root. Builds clock, disk, network and threads from src/posix, the
// shards and the broker on top of them, and runs until SIGINT or SIGTERM.
#pragma once

#include "server/server_config.h"

namespace kontiki::server {

// Runs a broker until it is told to stop, and ends the process with 0. A broken environment ends it with its
// own code (base/check.h).
[[noreturn]] void run_server(const ServerConfig& config);

}  // namespace kontiki::server
