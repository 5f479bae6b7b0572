// Cluster: reassignments. Only the target replicas and the end of a reassignment are here; the partition's
// leader carries it out (docs/design/consensus.md).
#include "base/limits.h"
#include "metadata/cluster.h"
#include "metadata/placement/replica_lists.h"
#include "metadata/replay_levels.h"

#include <algorithm>

namespace kontiki::metadata {
namespace {

// A broker that held data when one reassignment replaced another is among the replicas until
// one does.
constexpr std::size_t kReplicasUnderWayMax = 4 * limits::kReplicasMax;

// Those of `a` that are not in `b`, in their order.
Replicas without(const Replicas& a, const Replicas& b) {
  Replicas rest;
  std::copy_if(a.begin(), a.end(), std::back_inserter(rest), [&](NodeId node) { return !has(b, node); });
  return rest;
}

Replicas both(Replicas first, const Replicas& then) {
  const Replicas more = without(then, first);
  first.insert(first.end(), more.begin(), more.end());
  return first;
}

}  // namespace

bool has(const Replicas& replicas, NodeId node) {
  return std::find(replicas.begin(), replicas.end(), node) != replicas.end();
}

bool has_repeats(Replicas replicas) {
  std::sort(replicas.begin(), replicas.end());
  return std::adjacent_find(replicas.begin(), replicas.end()) != replicas.end();
}

Replicas PartitionInfo::adding() const {
  return reassignment ? without(reassignment->target, reassignment->before) : Replicas();
}

Replicas PartitionInfo::removing() const {
  return reassignment ? without(replicas, reassignment->target) : Replicas();
}

const Membership* PartitionInfo::membership(NodeId node) const {
  const auto found = std::find_if(memberships.begin(), memberships.end(),
                                  [&](const Membership& s) { return s.node == node; });
  return found == memberships.end() ? nullptr : &*found;
}

const PartitionInfo* Cluster::partition(const TopicId& id, std::int32_t number) const {
  const Topic* found = topic(id);
  return found == nullptr ? nullptr : partition(found->name, number);
}

void Cluster::count_replicas(const PartitionInfo& info, int step) {
  for (const NodeId broker : info.replicas) {
    ReplicaCount& count = replica_counts_[broker];
    count.all += step;
    if (broker == info.replicas.front()) count.preferred += step;
    if (count.all == 0) replica_counts_.erase(broker);
  }
}

void Cluster::set_replicas(PartitionInfo& info, Replicas replicas) {
  count_replicas(info, -1);
  info.replicas = std::move(replicas);
  count_replicas(info, 1);
}

PartitionInfo& Cluster::partition_for_change(const TopicId& id, std::int32_t number) {
  return topic_for_change(id).partitions.edit(static_cast<std::size_t>(number));
}

Error Cluster::check_command(const ReassignPartition& command) const {
  const PartitionInfo* found = partition(command.id, command.partition);
  if (found == nullptr) return Error::kUnknownTopic;
  if (!command.is_by_hand && level_ < kLevelOfHealing) return Error::kInvalidRequest;
  if (command.target.empty()) return found->reassignment ? Error::kNone : Error::kNoReassignment;
  if (command.target.size() > limits::kReplicasMax || has_repeats(command.target))
    return Error::kInvalidAssignment;
  for (const NodeId node : command.target)
    if (!nodes_.contains(node)) return Error::kInvalidAssignment;
  return both(command.target, found->replicas).size() <= kReplicasUnderWayMax ? Error::kNone : Error::kLimit;
}

void Cluster::execute(const ReassignPartition& command, ApplyResult& result) {
  const Replicas target = command.target.empty()
                              ? partition(command.id, command.partition)->reassignment->before
                              : command.target;
  PartitionInfo& info = reassign(command.id, command.partition, target, result);
  if (level_ < kLevelOfHealing) return;
  if (info.reassignment) info.reassignment->mover = Mover::kOperator;
  info.is_pinned = command.is_by_hand;
  info.racks_wanted = 0;
}

PartitionInfo& Cluster::reassign(const TopicId& id, std::int32_t partition, const Replicas& target,
                                 ApplyResult& result) {
  PartitionInfo& info = partition_for_change(id, partition);
  if (target == info.target()) return info;
  result.changes.push_back(ReplicasChanged{id, partition});
  for (const NodeId node : target) gone_.erase(node);
  const bool same_nodes = without(target, info.replicas).empty() && without(info.replicas, target).empty();
  if (!info.reassignment && same_nodes) {
    set_replicas(info, target);  // another preferred leader
    return info;
  }
  ++info.reassignments;
  for (const NodeId node : without(target, info.replicas))
    info.memberships.push_back({.node = node, .since = info.reassignments, .term = info.term});
  const Replicas before = info.reassignment ? info.reassignment->before : info.replicas;
  set_replicas(info, both(target, info.replicas));
  info.reassignment = Reassignment{before, target};
  reassigning_.insert(info.log_id);
  return info;
}

Error Cluster::check_command(const FinishReassignment& command) const {
  const PartitionInfo* found = partition(command.id, command.partition);
  if (found == nullptr) return Error::kUnknownTopic;
  return found->reassignment && found->reassignments == command.number ? Error::kNone
                                                                       : Error::kNoReassignment;
}

void Cluster::execute(const FinishReassignment& command, ApplyResult& result) {
  PartitionInfo& info = partition_for_change(command.id, command.partition);
  set_replicas(info, std::move(info.reassignment->target));
  info.reassignment.reset();
  std::erase_if(info.memberships,
                [&](const Membership& membership) { return !has(info.replicas, membership.node); });
  info.term = std::max(info.term, command.term);
  reassigning_.erase(info.log_id);
  result.changes.push_back(ReplicasChanged{command.id, command.partition});
}

}  // namespace kontiki::metadata
