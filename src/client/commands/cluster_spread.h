// `kontiki cluster spread`: plans with the brokers' own metadata::Planner, and starts all moves at once.
#pragma once

#include "client/terminal/shared.h"

namespace kontiki::client {

void add_spread_command(Syntax cluster);

}  // namespace kontiki::client
