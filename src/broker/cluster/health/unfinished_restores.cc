#include "broker/cluster/health/unfinished_restores.h"

#include "broker/cluster/health/affected_partitions.h"
#include "metadata/settings/unfinished_restore.h"

#include <fmt/format.h>

namespace kontiki::broker {

std::optional<ReportedFinding> unfinished_restores(const metadata::Cluster& cluster) {
  AffectedPartitions loading, marked;
  for (const auto& [name, topic] : cluster.topics()) {
    if (metadata::has_loading_settings(topic.configs)) loading.add(name, 0);
    if (metadata::has_restore_mark(topic.configs)) marked.add(name, 0);
  }
  const AffectedPartitions& affected = loading.count > 0 ? loading : marked;
  if (affected.count == 0) return std::nullopt;
  ReportedFinding finding = reported(
      FindingKind::kUnfinishedRestore, kNoNode,
      fmt::format("a restore is unfinished in {}", affected.counted("topic", "topics")),
      loading.count > 0
          ? "Keep clients away until `kontiki restore` ends. If it has stopped, run the same command again. "
            "To give it up, delete these topics, or keep each as it is by `kontiki topic alter TOPIC --unset "
            "message.timestamp.after.max.ms`. Its finished jobs may then run again."
          : "Settings, schedules, quotas or ACLs may be missing. If `kontiki restore` has stopped, run the same command "
            "again. If it has ended, run `kontiki topic alter TOPIC --unset flush.ms`.");
  finding.examples = affected.examples;
  // The ACLs are the last step of a restore, and may forbid its user to remove the mark.
  if (loading.count == 0 && cluster.acls().size() > 0) finding.severity = Severity::kWarning;
  return finding;
}

}  // namespace kontiki::broker
