// The steps of `kontiki mirror create --replace` (docs/design/backup.md). They block the command's thread.
#pragma once

#include "commands/terminal/shared.h"
#include "kafka_client/mirrors/mirrors.h"

#include <string>

namespace kontiki::commands {

struct WantedReplacement {
  std::string mirror;
  // It names the source.
  kafka_client::MirrorChange change;
  std::string from_config;
  std::string folder;
  // The differences then go to standard error.
  bool is_json = false;
};

// Returns once each replaced topic has its copy. The result has the differences, as fields for --json.
Outcome<json::object> replace_by_mirror(Io& io, Session& session, const WantedReplacement& wanted);

}  // namespace kontiki::commands
