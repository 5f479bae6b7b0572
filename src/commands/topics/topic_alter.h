// `kontiki topic alter`: settings and the number of partitions of a topic. On the command's thread.
#pragma once

#include "commands/terminal/shared.h"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::commands {

struct AlterOptions {
  bool json = false;
  bool dry_run = false;
  std::string topic;
  std::vector<std::pair<std::string, std::string>> set;
  std::vector<std::string> unset;          // back to the default
  std::optional<std::int32_t> partitions;  // so many in all
};
int run_topic_alter(Io& io, const AlterOptions& options);

// For `kontiki topic`.
void add_alter_command(Syntax topic);

}  // namespace kontiki::commands
