// Abandonment: `kontiki recover` gives the survivors a new cluster id, and retires the folders of the other brokers. Those
// brokers end when they get the roster of the survivors. See "Abandoned brokers" in docs/design/repair.md.
#pragma once

#include "multiraft/peers/roster.h"

#include <string>

namespace kontiki::multiraft {

// Whether a recovery has made the first cluster out of the second. Never true in both directions.
bool has_superseded(const Roster& recovered, const Roster& former);

// No broker starts on a data folder that has this file.
inline constexpr const char* kAbandonedName = "abandoned";
// Why that is so, and what to do.
std::string abandonment_text(const std::string& dir);

}  // namespace kontiki::multiraft
