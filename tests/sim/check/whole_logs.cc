#include "sim/check/whole_logs.h"

#include "partition/command.h"

#include <algorithm>

namespace kontiki::sim {
namespace {

// A group that begins now finds gaps in the held segments.
void excuse_gaps(WholeLogs::Partition& partition) {
  if (partition.held_below > partition.losses.gone_below())
    partition.losses.add({.committed = partition.last(),
                          .applied = partition.last(),
                          .start = partition.held_below,
                          .is_deletion = true});
}

}  // namespace

void Losses::add(const Cut& cut) {
  gone_.push_back(std::max(gone_below(), cut.start));
  cuts_.push_back(cut);
}

Offset Losses::gone_below(Index entry) const {
  const auto later = std::ranges::lower_bound(cuts_, entry, {}, &Cut::committed);
  return later == cuts_.begin() ? Offset(0) : gone_[static_cast<std::size_t>(later - cuts_.begin()) - 1];
}

bool Losses::was_lost_before(Offset offset, Index entry) const {
  return std::ranges::any_of(cuts_,
                             [&](const Cut& cut) { return offset < cut.start && cut.applied < entry; });
}

bool Losses::is_committed_after(Index entry, std::int64_t wall_ms) const {
  return entry.value > committed_ms.size() || committed_ms[entry.value - 1] >= wall_ms;
}

const WholeLogs::Topic* WholeLogs::topic(const Uuid& id) const {
  const auto at = topics_.find(id);
  return at == topics_.end() ? nullptr : &at->second;
}

WholeLogs::Partition& WholeLogs::partition(const PartitionKey& key) {
  const auto [at, is_new] = partitions_.try_emplace(key);
  const Topic& topic = topics_.at(key.topic);
  if (is_new && topic.keeps_unfinished)
    for (const std::string& group : topic.readers) at->second.losses.held_from[group] = Offset(0);
  return at->second;
}

void WholeLogs::committed(Partition& partition, const Entry& entry, std::optional<std::int64_t> wall_ms) {
  partition.log.entries.push_back(entry);
  if (wall_ms) partition.losses.committed_ms.push_back(*wall_ms);
  if (entry.header.kind != EntryKind::kCommand) return;
  const auto command = partition::decode(entry.payload.bytes());
  if (const auto* change = command ? std::get_if<share::Change>(&*command) : nullptr)
    if (change->kind == share::Change::Kind::kBegin) excuse_gaps(partition);
  if (const auto* deletion = command ? std::get_if<partition::DeleteRecords>(&*command) : nullptr)
    partition.losses.add({.committed = entry.header.index,
                          .applied = entry.header.index,
                          .start = std::min(deletion->offset, entry.header.base_offset),
                          .is_deletion = true});
  if (!command || !std::holds_alternative<partition::ExpireRecords>(*command)) return;
  while (partition.state.applied() < entry.header.index)
    partition.state.apply(partition.log.entries.at(partition.state.applied().value));
  partition.losses.add({.committed = entry.header.index,
                        .applied = entry.header.index,
                        .start = partition.state.deleted_below()});
}

void WholeLogs::seen(Partition& partition, std::size_t node, Index applied, Offset start, Offset whole) {
  partition.held_below = std::max(partition.held_below, whole);
  Offset& known = partition.starts.try_emplace(node, Offset(0)).first->second;
  if (start <= known) return;
  known = start;
  partition.losses.add({.committed = partition.last(), .applied = applied, .start = start});
}

void WholeLogs::reads(const std::string& group, const Uuid& id) {
  const auto topic = topics_.find(id);
  if (topic == topics_.end() || !topic->second.readers.insert(group).second) return;
  if (!topic->second.keeps_unfinished) return;
  for (auto& [key, partition] : partitions_) {
    if (key.topic != id) continue;
    excuse_gaps(partition);
    partition.losses.held_from[group] = partition.losses.gone_below();
  }
}

std::uint64_t WholeLogs::cuts() const {
  std::uint64_t count = 0;
  for (const auto& [key, partition] : partitions_) count += partition.losses.cuts().size();
  return count;
}

}  // namespace kontiki::sim
