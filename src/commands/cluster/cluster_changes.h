// `kontiki cluster spread` and `kontiki cluster remove`, for brokers that come and go.
#pragma once

#include "commands/terminal/shared.h"

namespace kontiki::commands {

void add_cluster_changes(Syntax cluster);

}  // namespace kontiki::commands
