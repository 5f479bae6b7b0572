// The settings of the process that all brokers must share, for BrokerOptions::shared_flags. Those that can change while a
// broker runs are in broker/cluster/health/shared_settings.h.
#pragma once

#include "server/server_config.h"

namespace kontiki::server {

// No value has a key, a password, or the name of a file with one.
NamedValues shared_flags_of(const ServerConfig& config);

}  // namespace kontiki::server
