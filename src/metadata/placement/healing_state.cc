// Cluster: the commands and the stored state of healing and balancing (docs/design/repair.md).
#include "base/fields.h"
#include "metadata/cluster.h"
#include "metadata/levels.h"
#include "metadata/placement/growth.h"
#include "metadata/replay_levels.h"

#include <algorithm>
#include <set>
#include <string_view>
#include <vector>

namespace kontiki::metadata {
namespace {

Mover mover_of(const PartitionInfo& info) {
  return info.reassignment ? info.reassignment->mover : Mover::kOperator;
}

bool has_healing_fields(const PartitionInfo& info) {
  return info.is_pinned || info.racks_wanted != 0 || mover_of(info) != Mover::kOperator;
}

// Healing may add the replicas that a partition lacks, and may withdraw that. It never takes one that the partition had.
bool may_change_count(const PartitionInfo& info, const MoveReplicas& command) {
  if (command.mover != Mover::kHealing) return false;
  if (info.reassignment) return is_growing(info) && command.target == info.reassignment->before;
  return !info.is_pinned &&
         std::ranges::all_of(info.replicas, [&](NodeId id) { return has(command.target, id); });
}

// The snapshot has one for each partition that has_healing_fields().
struct StoredHealing {
  LogId log_id = {};
  bool is_pinned = false;
  std::uint8_t racks_wanted = 0;
  Mover mover = Mover::kOperator;
};

struct HealingFields {
  void fields(auto& io, Is<StoredHealing> auto& self) const {
    io(self.log_id, self.is_pinned, self.racks_wanted, self.mover);
    io.require(self.mover <= Mover::kBalancing);
  }
};

}  // namespace

bool Cluster::has_replicas_on(NodeId node) const {
  for (const auto& [name, topic] : topics_)
    for (const PartitionInfo& info : topic.partitions)
      if (has(info.replicas, node)) return true;
  return false;
}

std::size_t Cluster::racks_of(const Replicas& replicas) const {
  std::set<std::string_view> racks;
  for (const NodeId id : replicas)
    if (const Node* known = node(id)) racks.insert(known->rack);
  return racks.size();
}

Error Cluster::check_command(const MoveReplicas& command) const {
  if (level_ < kLevelOfHealing) return Error::kInvalidRequest;
  const PartitionInfo* info = partition(command.id, command.partition);
  if (info == nullptr) return Error::kUnknownTopic;
  if (info->reassignments != command.reassignments || info->target() != command.expected)
    return Error::kOvertaken;
  const bool is_free_count = level_ >= kLevelOfGrowth && may_change_count(*info, command);
  if (command.target.size() != info->target().size() && !is_free_count)
    return Error::kInvalidReplicationFactor;
  if (info->reassignment && info->reassignment->mover != command.mover) return Error::kOvertaken;
  // An operator's reassignment that has ended has no target to replace.
  if (!info->reassignment && command.mover == Mover::kOperator) return Error::kOvertaken;
  if (info->is_pinned && command.mover == Mover::kBalancing) return Error::kOvertaken;
  for (const NodeId id : command.target)
    if (is_drained(id) && !has(info->replicas, id)) return Error::kOvertaken;
  return check_command(ReassignPartition{command.id, command.partition, command.target});
}

void Cluster::execute(const MoveReplicas& command, ApplyResult& result) {
  PartitionInfo& info = reassign(command.id, command.partition, command.target, result);
  if (info.reassignment) info.reassignment->mover = command.mover;
  const std::size_t wanted = command.target.size() < command.expected.size()
                                 ? 0
                                 : std::max<std::size_t>(info.racks_wanted, racks_of(command.expected));
  info.racks_wanted = static_cast<std::uint8_t>(racks_of(command.target) < wanted ? wanted : 0);
}

Error Cluster::check_command(const MarkBroker& command) const {
  if (level_ < kLevelOfHealing) return Error::kInvalidRequest;
  if (!nodes_.contains(command.node)) return Error::kUnknownNode;
  const bool goes = command.mark == MarkBroker::Mark::kGone && command.is_set;
  return goes && has_replicas_on(command.node) ? Error::kNodeInUse : Error::kNone;
}

void Cluster::execute(const MarkBroker& command, ApplyResult&) {
  std::set<NodeId>& marked = command.mark == MarkBroker::Mark::kGone ? gone_ : drained_;
  if (command.is_set)
    marked.insert(command.node);
  else
    marked.erase(command.node);
}

bool Cluster::has_healing_state() const {
  if (level_ < kLevelOfHealing) return false;
  return knows_all_pins_ || !drained_.empty() || !gone_.empty() ||
         std::ranges::any_of(topics_, [](const auto& one) {
           return std::ranges::any_of(one.second.partitions, has_healing_fields);
         });
}

void Cluster::write_healing(ByteWriter& out) const {
  std::vector<StoredHealing> listed;
  for (const auto& [name, topic] : topics_)
    for (const PartitionInfo& info : topic.partitions)
      if (has_healing_fields(info))
        listed.push_back({info.log_id, info.is_pinned, info.racks_wanted, mover_of(info)});
  write_fields(out, HealingFields{}, knows_all_pins_, drained_, gone_, listed);
}

bool Cluster::read_healing(ByteReader& in) {
  std::vector<StoredHealing> listed;
  if (!read_fields(in, HealingFields{}, knows_all_pins_, drained_, gone_, listed)) return false;
  for (const StoredHealing& stored : listed) {
    const auto place = places_.find(stored.log_id);
    if (!place) return false;
    PartitionInfo& info = partition_for_change(place->topic, place->partition);
    info.is_pinned = stored.is_pinned;
    info.racks_wanted = stored.racks_wanted;
    if (info.reassignment) info.reassignment->mover = stored.mover;
    if (stored.mover != mover_of(info)) return false;
  }
  const auto is_registered = [this](NodeId id) { return nodes_.contains(id); };
  return std::ranges::all_of(drained_, is_registered) && std::ranges::all_of(gone_, is_registered);
}

}  // namespace kontiki::metadata
