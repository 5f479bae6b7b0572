// Cluster: the changes of `kontiki recover`, and the ids that a new era skips.
#include "metadata/recovery.h"

#include "metadata/cluster.h"
#include "metadata/replay_levels.h"
#include "metadata/schemas/registry.h"

#include <algorithm>

namespace kontiki::metadata {

bool is_abandoned(const Cluster& cluster, NodeId broker) {
  const Node* node = cluster.node(broker);
  return node != nullptr &&
         std::ranges::count(cluster.retired_folders(), node->incarnation, &RetiredFolder::folder) > 0;
}

void defer_abandoned_replicas(const Cluster& cluster, PartitionInfo& info) {
  if (cluster.level() < kLevelOfLateReplicas || cluster.retired_folders().empty()) return;
  Replicas present = info.replicas;
  std::erase_if(present, [&](NodeId broker) { return is_abandoned(cluster, broker); });
  if (present.empty() || 2 * present.size() > info.replicas.size()) return;
  info.founders = present;
  info.reassignments = 1;
  for (const NodeId broker : info.replicas)
    if (!has(present, broker))
      info.memberships.push_back({.node = broker, .since = info.reassignments, .term = info.term});
  info.reassignment = Reassignment{present, info.replicas};
}

ProducerId first_producer_id_of_era(const Cluster& cluster) {
  return ProducerId(cluster.next_producer_id().value / kSkippedProducerIds * kSkippedProducerIds);
}

// It lies above the ids of releases without a shift, and within an era. A recovery keeps the first bytes of the cluster's id.
std::int64_t producer_id_shift(const Uuid& cluster_id) {
  constexpr std::int64_t kShiftMin = kSkippedProducerIds / 8;
  std::int64_t drawn = 0;
  for (std::size_t i = 0; i < 5; ++i) drawn = drawn << 8 | cluster_id.bytes[i];
  return kShiftMin + drawn % kShiftMin;
}

// Each era has its own producer ids, so the next one shows the era whose skip is done.
void Cluster::follow_era(Term term) {
  if (level_ < kLevelOfSkippedNumbers || era_of(term) > kErasOfStartsMax) return;
  const std::int64_t used = next_producer_id_.value % kUsedProducerIdsMax;
  const std::int64_t first = static_cast<std::int64_t>(era_of(term)) * kSkippedProducerIds;
  if (used >= first) return;
  constexpr std::int64_t kIdsPerPlace = kSkippedProducerIds / std::int64_t{kSkippedTerms};
  recover({.skipped_producer_ids = first - used + place_in_era(term) * kIdsPerPlace,
           .further_schema_ids = place_in_era(term)});
}

void Cluster::recover(const Recovery& recovery) {
  if (!recovery.cluster_id.is_zero()) cluster_id_ = recovery.cluster_id;
  next_log_id_ = std::max(next_log_id_, recovery.next_log_id);
  next_producer_id_ = next_producer_id_ + recovery.skipped_producer_ids;
  if (level_ >= kLevelOfSchemas && recovery.skipped_producer_ids > 0)
    registry_.edit().skip_ids(recovery.further_schema_ids);
  if (level_ >= kLevelOfSkippedNumbers && recovery.skipped_producer_ids > 0)
    registry_.edit().skip_versions(recovery.further_schema_ids);
  constexpr std::int32_t kUsedSchemaIdsMax = 1 << 30;  // with those that recoveries have skipped
  if (recovery.lacks_all_schemas)
    registry_.edit().apply({.action = SchemaChange::kImport, .page = {.highest_id = kUsedSchemaIdsMax}});
  // An abandoned broker stays registered with a retired folder, until an empty one takes its place.
  for (const auto& [id, one] : nodes_)
    if (!recovery.survivors.empty() && !has(recovery.survivors, id) && !is_abandoned(*this, id))
      seeds_.retire(one.incarnation, false);
  for (const Topic& adopted : recovery.adopted) {
    const LogId log_id = adopted.partitions.front().log_id;
    next_log_id_ = std::max(next_log_id_, log_id + 1);
    places_.add(log_id, 1, {adopted.id, 0});
    index_names(adopted);
    for (const PartitionInfo& info : adopted.partitions) count_replicas(info, 1);
    topics_.emplace(adopted.name, adopted);
  }
  for (const Recovery::Kept& kept : recovery.kept) {
    const PartitionRef ref = *partition(kept.log_id);
    const TopicId topic_id = ref.topic->id;
    PartitionInfo& info = partition_for_change(topic_id, ref.partition);
    Replicas target = info.target();
    if (!has(target, kept.keeper)) {
      const auto absent =
          std::ranges::find_if(target, [&](NodeId node) { return !has(recovery.survivors, node); });
      (absent == target.end() ? target.back() : *absent) = kept.keeper;
    }
    set_replicas(info, {kept.keeper});
    info.memberships.clear();
    info.reassignment.reset();
    info.reassignments = kept.epoch;
    info.term = kept.term;
    reassigning_.erase(kept.log_id);
    gone_.erase(kept.keeper);
    ApplyResult unused;
    reassign(topic_id, ref.partition, target, unused);
  }
}

}  // namespace kontiki::metadata
