// Cluster: the commands and the stored state of healing and balancing (docs/design/healing.md).
#include "metadata/cluster.h"
#include "metadata/fields.h"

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
  if (command.target.size() != info->target().size()) return Error::kInvalidReplicationFactor;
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
  const std::size_t wanted = std::max<std::size_t>(info.racks_wanted, racks_of(command.expected));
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
  out.fixed(static_cast<std::uint8_t>(knows_all_pins_));
  write_replicas(out, {drained_.begin(), drained_.end()});
  write_replicas(out, {gone_.begin(), gone_.end()});
  std::vector<const PartitionInfo*> listed;
  for (const auto& [name, topic] : topics_)
    for (const PartitionInfo& info : topic.partitions)
      if (has_healing_fields(info)) listed.push_back(&info);
  out.fixed(static_cast<std::uint32_t>(listed.size()));
  for (const PartitionInfo* info : listed) {
    out.fixed(info->log_id.value);
    out.fixed(static_cast<std::uint8_t>(info->is_pinned));
    out.fixed(info->racks_wanted);
    out.fixed(static_cast<std::uint8_t>(mover_of(*info)));
  }
}

bool Cluster::read_healing(ByteReader& in) {
  knows_all_pins_ = in.fixed<std::uint8_t>() != 0;
  for (std::set<NodeId>* marked : {&drained_, &gone_})
    for (std::size_t left = in.count(4); left > 0; --left) {
      const NodeId id(in.fixed<std::int32_t>());
      if (!nodes_.contains(id) || !marked->insert(id).second) return false;
    }
  for (std::size_t left = in.count(8 + 3); left > 0; --left) {
    const auto place = places_.find(LogId(in.fixed<std::uint64_t>()));
    if (!place) return false;
    PartitionInfo& info = partition_for_change(place->topic, place->partition);
    info.is_pinned = in.fixed<std::uint8_t>() != 0;
    info.racks_wanted = in.fixed<std::uint8_t>();
    const auto mover = static_cast<Mover>(in.fixed<std::uint8_t>());
    if (info.reassignment) info.reassignment->mover = mover;
    if (mover > Mover::kBalancing || mover != mover_of(info)) return false;
  }
  return in.ok();
}

}  // namespace kontiki::metadata
