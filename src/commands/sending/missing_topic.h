// Both senders use these checks for a topic that their first request will create.
#pragma once

#include "commands/terminal/shared.h"

#include <cstdio>
#include <string>

namespace kontiki::commands {

// Returns whether the topic is missing. It fails if its name is a slip for that of a queue.
Outcome<bool> check_missing_topic(Session& session, const std::string& name);
void announce_new_topic(std::FILE* err, const std::string& name);

}  // namespace kontiki::commands
