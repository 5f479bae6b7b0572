#include "broker/cluster/health/few_replicas.h"

#include "broker/cluster/health/affected_partitions.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::broker {

std::optional<ReportedFinding> few_replicas(const metadata::Cluster& cluster) {
  constexpr std::size_t kSafeReplicas = 3;
  const auto brokers = std::ranges::count_if(
      cluster.nodes(), [&](const auto& node) { return !cluster.is_drained(node.first); });
  if (std::cmp_less(brokers, kSafeReplicas) || cluster.founders() >= kSafeReplicas) return std::nullopt;
  // A cluster whose founders are not recorded may have begun with one broker.
  const std::size_t first_replicas = std::max<std::size_t>(cluster.founders(), 1);
  AffectedPartitions affected;
  for (const auto& [name, topic] : cluster.topics())
    for (std::size_t number = 0; number < topic.partitions.size(); ++number)
      if (topic.partitions[number].target().size() <= first_replicas)
        affected.add(name, static_cast<std::int32_t>(number));
  if (affected.count == 0) return std::nullopt;
  ReportedFinding found =
      reported(FindingKind::kFewReplicas, kNoNode,
               fmt::format("{} {}, although the cluster has grown to {} brokers",
                           affected.counted("partition has", "partitions have"),
                           first_replicas == 1 ? "only one replica" : "fewer than three replicas", brokers),
               "The loss of one broker stops them, and a single replica is lost with its disk. "
               "`kontiki cluster spread --replicas 3` adds replicas.");
  found.examples = affected.examples;
  return found;
}

}  // namespace kontiki::broker
