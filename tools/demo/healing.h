// The demo `healing`: five brokers take messages while each is destroyed in turn. A broker with another id, another
// address and an empty folder is started for each, and nothing else is done to the cluster.
#pragma once

#include "cli/command.h"

#include <string>

namespace kontiki::demo {

// True if no first broker is left, the cluster is healthy, and no message was lost, doubled, reordered or altered.
// The brokers' data and logs go below `folder`.
cli::Outcome<bool> show_healing(const std::string& binary, const std::string& folder);

}  // namespace kontiki::demo
