// `kontiki cluster spread`: plans with the brokers' own metadata::Planner, and starts all moves at once.
#pragma once

#include "commands/terminal/shared.h"

namespace kontiki::commands {

void add_spread_command(Syntax cluster);

}  // namespace kontiki::commands
