// Reassignments as the client commands ask for them and about them. On the command's thread.
#pragma once

#include "commands/terminal/shared.h"

#include <cstdint>
#include <string>
#include <vector>

namespace kontiki::commands {

struct Reassigned {
  std::string topic;
  std::int32_t partition = 0;
  std::vector<std::int32_t> replicas;  // all that may hold data
  std::vector<std::int32_t> adding;
  std::vector<std::int32_t> removing;
};

// What is under way, by topic and partition.
Outcome<std::vector<Reassigned>> list_reassignments(Session& session);

struct ReassignOptions {
  bool json = false;
  std::string topic;
  std::int32_t partition = 0;
  std::vector<std::int32_t> replicas;  // empty: what is under way is withdrawn
  bool cancels = false;
};
int run_topic_reassign(Io& io, const ReassignOptions& options);

// For `kontiki topic`.
void add_reassign_command(Syntax topic);

}  // namespace kontiki::commands
