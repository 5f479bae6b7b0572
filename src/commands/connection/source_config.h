// The client file for the source of a mirror. The brokers cannot read this machine's files, so they get their contents.
#pragma once

#include "commands/terminal/shared.h"
#include "kafka_client/mirrors/source_access.h"

#include <string>

namespace kontiki::commands {

struct SourceConfig {
  std::string brokers = {};  // its bootstrap.servers
  kafka_client::AccessSettings access = {};
};

// kUsage if the file, or one that it names, is wrong.
Outcome<SourceConfig> read_source_config(const std::string& path);

}  // namespace kontiki::commands
