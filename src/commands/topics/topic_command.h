// `kontiki topic`: create, list, describe and delete; the rest in topic_alter.h and reassignments.h.
#pragma once

#include "commands/common/common_flags.h"
#include "commands/terminal/shared.h"

#include <string>
#include <vector>

namespace kontiki::commands {

Outcome<void> delete_topic(Session& session, const std::string& name);

struct TopicOptions {
  bool json = false;
  std::vector<std::string> names;
  bool names_only = false;
  bool with_sizes = false;  // in JSON
  TopicToCreate created = {};
  bool is_forced = false;
};

Outcome<void> list_topics(Io& io, Session& session, const TopicOptions& options);
Outcome<void> describe_topics(Io& io, Session& session, const TopicOptions& options);

}  // namespace kontiki::commands
