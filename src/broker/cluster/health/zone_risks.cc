#include "broker/cluster/health/zone_risks.h"

#include "broker/cluster/health/affected_partitions.h"
#include "metadata/names.h"
#include "metadata/placement/zones.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <string>
#include <string_view>

namespace kontiki::broker {
namespace {

constexpr std::size_t kReplicasForZonesMin = 3;

// A zone without which the voters have no majority. Empty if there is none.
std::string_view vital_zone(const metadata::Cluster& cluster, std::span<const NodeId> voters) {
  const auto zone_of = [&](NodeId id) {
    const metadata::Node* node = cluster.node(id);
    return node == nullptr ? std::string_view() : std::string_view(node->rack);
  };
  for (const NodeId id : voters) {
    const std::string_view zone = zone_of(id);
    if (!zone.empty() && 2 * std::ranges::count(voters, zone, zone_of) >= std::ssize(voters)) return zone;
  }
  return {};
}

std::string_view zone_advice(const metadata::PartitionInfo& info, const metadata::Zones& zones, bool heals) {
  if (info.reassignment) return "`kontiki cluster` shows the moves that are under way.";
  if (info.replicas.size() < kReplicasForZonesMin)
    return "`kontiki cluster spread --replicas 3` adds the replicas that internal topics lack.";
  if (!zones.can_spread(info.replicas.size()))
    return "Some partitions have a number of replicas that these zones cannot share evenly. Give them three "
           "with `kontiki topic reassign`.";
  if (!heals) return "Healing is off, so run `kontiki cluster spread` once every zone has a running broker.";
  if (info.is_pinned && info.racks_wanted == 0)
    return "Partitions that were placed by hand stay until you run `kontiki cluster spread`.";
  return "Kontiki moves replicas once every zone has a broker with room that has run for --heal-after. "
         "Start the brokers that are down. `kontiki cluster spread` then saves the wait.";
}

void add_partition_risks(const metadata::Cluster& cluster, const metadata::Zones& zones, bool heals,
                         std::vector<ReportedFinding>& found) {
  AffectedPartitions affected;
  std::set<std::string_view> vital, advice;
  for (const auto& [name, topic] : cluster.topics()) {
    std::int32_t number = -1;
    for (const metadata::PartitionInfo& info : topic.partitions) {
      ++number;
      const metadata::Replicas& voters = info.reassignment ? info.reassignment->before : info.replicas;
      // The owner of such a topic has chosen that it does not outlive even one broker.
      if (voters.size() < kReplicasForZonesMin && !metadata::is_internal_topic(name)) continue;
      const std::string_view zone = vital_zone(cluster, voters);
      if (zone.empty()) continue;
      affected.add(name, number);
      vital.insert(zone);
      advice.insert(zone_advice(info, zones, heals));
    }
  }
  if (affected.count == 0) return;
  found.push_back(reported(FindingKind::kZoneRisk, kNoNode,
                           fmt::format("the loss of one zone ({}) can stop {}", fmt::join(vital, " or "),
                                       affected.counted("partition", "partitions")),
                           fmt::format("{}", fmt::join(advice, " "))));
  found.back().examples = affected.examples;
}

}  // namespace

std::vector<ReportedFinding> zone_risks(const metadata::Cluster& cluster, std::span<const NodeId> voters,
                                        bool heals) {
  // A zone whose brokers are gone still counts, until they are removed.
  metadata::Zones zones;
  for (const auto& [id, node] : cluster.nodes())
    if (!cluster.is_drained(id)) zones.add(node.rack);
  std::vector<ReportedFinding> found;
  if (!zones.are_enough()) return found;
  if (const std::string_view zone = vital_zone(cluster, voters); !zone.empty()) {
    found.push_back(
        reported(FindingKind::kZoneRisk, kNoNode,
                 fmt::format("the loss of zone {} would leave its voters without a majority", zone),
                 "Kontiki moves a vote as soon as a zone with fewer votes has a running broker "
                 "without one. `kontiki cluster` shows the voters."));
    found.back().partition = {std::string(metadata::kMetadataTopic), 0};
  }
  add_partition_risks(cluster, zones, heals, found);
  return found;
}

}  // namespace kontiki::broker
