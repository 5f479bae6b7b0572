// Which addresses this machine can connect to: for messages about a cluster that does not answer. Blocks for up to a second
// per address.
#pragma once

#include "client/connection/client.h"

#include <string>
#include <vector>

namespace kontiki::client {

// Whether each of "HOST:PORT,..." refuses connections, as where no broker runs.
bool nobody_listens(const std::string& addresses);

// Which brokers cannot be connected to, and why: the beginning of a sentence, with what to do. Empty: all can.
std::string out_of_reach(const std::vector<BrokerInfo>& brokers);

}  // namespace kontiki::client
