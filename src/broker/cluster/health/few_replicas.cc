#include "broker/cluster/health/few_replicas.h"

#include "broker/cluster/health/affected_partitions.h"
#include "metadata/levels.h"

#include <fmt/format.h>

#include <string>
#include <utility>

namespace kontiki::broker {

metadata::GrowthRule growth_rule_of(const BrokerOptions& options) {
  const auto is_safe = [&](std::int32_t chosen) {
    return std::cmp_greater_equal(options.replication_factor(chosen, metadata::kSafeReplicas),
                                  metadata::kSafeReplicas);
  };
  return {.has_topics = is_safe(options.default_replication_factor),
          .has_internal_topics = is_safe(options.coordinator_replication)};
}

std::optional<ReportedFinding> few_replicas(const metadata::Cluster& cluster, metadata::GrowthRule rule,
                                            bool heals) {
  if (!metadata::has_outgrown_founders(cluster)) return std::nullopt;
  AffectedPartitions affected;
  for (const auto& [name, topic] : cluster.topics())
    for (std::size_t number = 0; number < topic.partitions.size(); ++number)
      if (const metadata::PartitionInfo& info = topic.partitions[number];
          metadata::is_growing(info) || metadata::lacks_replicas(cluster, topic, info, rule))
        affected.add(name, static_cast<std::int32_t>(number));
  if (affected.count == 0) return std::nullopt;
  const bool is_upgraded = cluster.level() >= metadata::kLevelOfGrowth;
  std::string advice =
      "Kontiki adds replicas by itself. If the number does not fall, start the brokers that are down, or give "
      "them more disk space.";
  if (!is_upgraded) advice = "Kontiki adds replicas once the upgrade is complete.";
  if (!heals) advice = "Healing is off, so add replicas with `kontiki cluster spread --replicas 3`.";
  ReportedFinding found =
      reported(FindingKind::kFewReplicas, kNoNode,
               fmt::format("{} fewer than three replicas, although the cluster has grown",
                           affected.counted("partition has", "partitions have")),
               "The loss of one broker stops them, and a single replica is lost with its disk. " + advice);
  // A rolling upgrade waits for a healthy cluster before each restart.
  if (!is_upgraded) found.severity = Severity::kWarning;
  found.examples = affected.examples;
  return found;
}

}  // namespace kontiki::broker
