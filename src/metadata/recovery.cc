// Cluster: the changes of `kontiki recover`.
#include "metadata/recovery.h"

#include "metadata/cluster.h"

#include <algorithm>

namespace kontiki::metadata {

void Cluster::recover(const Recovery& recovery) {
  if (!recovery.cluster_id.is_zero()) cluster_id_ = recovery.cluster_id;
  next_log_id_ = std::max(next_log_id_, recovery.next_log_id);
  next_producer_id_ = next_producer_id_ + recovery.skipped_producer_ids;
  // An abandoned broker stays registered with a retired folder, until an empty one takes its place.
  for (const auto& [id, one] : nodes_)
    if (!recovery.survivors.empty() && !has(recovery.survivors, id) &&
        std::ranges::count(retired_, one.incarnation, &RetiredFolder::folder) == 0)
      retire(one.incarnation, false);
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
    info.replicas = {kept.keeper};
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
