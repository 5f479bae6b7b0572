#include "metadata/placement/growth.h"

#include "metadata/levels.h"
#include "metadata/names.h"
#include "metadata/settings/notes.h"

#include <algorithm>
#include <string>
#include <utility>

namespace kontiki::metadata {
namespace {

// A cluster whose founders are not recorded may have begun with one broker.
bool is_default_of_small_cluster(const Cluster& cluster, std::size_t replicas) {
  if (replicas >= kSafeReplicas) return false;
  const std::size_t founders = std::max<std::size_t>(cluster.founders(), 1);
  return founders < kSafeReplicas && replicas <= founders;
}

}  // namespace

bool has_outgrown_founders(const Cluster& cluster) {
  const auto brokers = std::ranges::count_if(cluster.nodes(), [&](const auto& node) {
    return !cluster.is_drained(node.first) && !cluster.is_gone(node.first);
  });
  return cluster.founders() < kSafeReplicas && std::cmp_greater_equal(brokers, kSafeReplicas);
}

bool lacks_replicas(const Cluster& cluster, const Topic& topic, const PartitionInfo& info, GrowthRule rule) {
  if (info.is_pinned || !is_default_of_small_cluster(cluster, info.target().size())) return false;
  return (is_internal_topic(topic.name) ? rule.has_internal_topics : rule.has_topics) &&
         !topic.configs.contains(std::string(kChosenReplicasNote));
}

bool is_growing(const PartitionInfo& info) {
  return info.reassignment && info.reassignment->mover == Mover::kHealing &&
         info.reassignment->target.size() > info.reassignment->before.size();
}

bool needs_note_of_choice(const Cluster& cluster, std::size_t replicas) {
  return cluster.level() >= kLevelOfGrowth && is_default_of_small_cluster(cluster, replicas);
}

}  // namespace kontiki::metadata
