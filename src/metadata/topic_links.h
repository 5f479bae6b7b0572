// Links: a topic or group names the topic to which its delayed records or dead letters go. The rules of a link are
// checked on the state that a command would leave, so they hold whichever end changes. A link to a missing topic breaks
// no rule: its records wait. Pure functions.
//
// From kLevelOfTopicLinks on, broken_link() also decides the outcome of a log entry, so that two changes at the same
// moment cannot both pass. Its verdicts are part of that level: another rule needs another level.
#pragma once

#include "metadata/cluster.h"
#include "metadata/command.h"

#include <cstdint>
#include <map>
#include <optional>
#include <string>

namespace kontiki::metadata {

struct BrokenLink {
  enum class Fault : std::uint8_t { kCircle, kDelays, kCompacted, kTakesNoLetters };
  TopicLink link = {};
  Fault fault = Fault::kCircle;
  bool is_new = false;  // the command makes the link. Otherwise it changes the target
};
// A rule that holds now, and would not hold after the command. A rule that is broken already stops no change.
std::optional<BrokenLink> broken_link(const Cluster& cluster, const CommandBody& command);

// A sentence for the user. Without `names_source` it does not name the source of a link that exists.
std::string explain_link(const BrokenLink& broken, bool names_source);
// Such as `the queue "jobs" sends its dead letters to "dlq.jobs"`.
std::string describe_link(const TopicLink& link, bool names_source = true);

}  // namespace kontiki::metadata
