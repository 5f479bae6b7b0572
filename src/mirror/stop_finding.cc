#include "mirror/stop_finding.h"

#include "kafka_client/mirrors/mirrors.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <set>

namespace kontiki::mirror {

std::vector<Finding> stop_findings(NodeId broker, const std::vector<MirrorProgress>& mirrors) {
  std::vector<std::string> stopped, commands;
  for (const MirrorProgress& mirror : mirrors) {
    std::set<std::string> causes{mirror.state};
    for (const auto& topic : mirror.topics) causes.insert(topic.state);
    // A topic that the source has deleted leaves nothing to copy.
    std::erase_if(causes, [](const std::string& state) {
      return state.empty() || state == states::kDeleted || !kafka_client::is_mirror_trouble(state);
    });
    if (causes.empty()) continue;
    stopped.push_back(fmt::format("the mirror {} ({})", mirror.name, fmt::join(causes, ", ")));
    commands.push_back(fmt::format("`kontiki mirror status {}`", mirror.name));
  }
  if (stopped.empty()) return {};
  return {Finding{FindingKind::kStoppedMirror,
                  broker,
                  {},
                  fmt::format("broker {} has stopped copying all or a part of {}", broker.value,
                              fmt::join(stopped, " and ")),
                  fmt::format("The copies fall behind their source. To learn why, and what to do, run {}.",
                              fmt::join(commands, " and "))}};
}

}  // namespace kontiki::mirror
