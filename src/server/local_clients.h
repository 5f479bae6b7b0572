// The setting --http-local: the clients that count as the broker's own machine. For the server's start.
#pragma once

#include "server/server_config.h"

#include <string>
#include <vector>

namespace kontiki::server {

// Checks and stores the list.
ConfigResult set_local_clients(ServerConfig& config, const std::string& value);
// The list for gateway::Options: the address of the default route stands in place of the word "gateway".
std::vector<std::string> local_clients_of(const ServerConfig& config);

}  // namespace kontiki::server
