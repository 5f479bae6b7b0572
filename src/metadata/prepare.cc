// Cluster: the part of applying an entry that is the same for all copies, and changes none.

#include "base/check.h"
#include "metadata/cluster.h"
#include "metadata/queue_logs.h"
#include "metadata/recovery.h"
#include "metadata/replay_levels.h"
#include "metadata/topic_links.h"

#include <fmt/format.h>

#include <optional>
#include <utility>
#include <variant>
#include <vector>

namespace kontiki::metadata {
namespace {

Command command_of(const Entry& entry) {
  auto command = decode(entry.payload.bytes());
  if (!command)
    fatal(Reason::kDataMismatch,
          fmt::format(
              "the metadata log holds a command that this version cannot read at index {} (term {}); it was "
              "written by a newer Kontiki: run that version or a later one on this node",
              entry.header.index.value, entry.header.term.value));
  return std::move(*command);
}

}  // namespace

PreparedEntry Cluster::prepare(const Entry& entry) const {
  PreparedEntry prepared{.index = entry.header.index, .term = entry.header.term};
  if (entry.header.kind != EntryKind::kCommand) return prepared;
  const CommandBody& body = prepared.command.emplace(command_of(entry)).body;
  prepared.error = check(body);
  if (prepared.error == Error::kNone && level_ >= kLevelOfTopicLinks && broken_link(*this, body))
    prepared.error = Error::kInvalidConfig;
  if (prepared.error != Error::kNone) return prepared;

  LogId next = next_log_id_;
  std::optional<LogId> of_letters;
  const auto add = [&](const TopicId& id, const std::vector<Replicas>& added, bool is_by_hand) {
    std::vector<PartitionInfo> all;
    if (const Topic* known = topic(id)) all.assign(known->partitions.begin(), known->partitions.end());
    all.reserve(all.size() + added.size());
    for (const Replicas& replicas : added) {
      if (next == of_letters) ++next;
      all.push_back({.log_id = next, .replicas = replicas, .founders = replicas, .is_pinned = is_by_hand});
      defer_abandoned_replicas(*this, all.back());
      ++next;
    }
    prepared.partitions.emplace(id, std::move(all));
  };
  if (const auto* created = std::get_if<CreateTopic>(&body))
    add(created->id, created->partitions, created->is_by_hand);
  if (const auto* grown = std::get_if<CreatePartitions>(&body))
    add(grown->id, grown->added, grown->is_by_hand);
  if (const auto* copy = std::get_if<ChangeCopy>(&body); copy != nullptr && !copy->added.empty())
    add(copy->id, copy->added, false);
  const auto* queue = std::get_if<MakeQueue>(&body);
  if (queue == nullptr) return prepared;
  if (queue->shards > 0 && queue->created.size() == 2 && queue->created.back().partitions.size() == 1)
    of_letters = dead_letter_log(next, queue->created.front().partitions.size(), queue->shards);
  if (queue->shards > 0 && queue->created.size() == 3)
    next = first_log_with_results(next, queue->created.front().partitions.size(), queue->shards);
  for (const CreateTopic& created : queue->created) {
    add(created.id, created.partitions, created.is_by_hand);
    next = std::exchange(of_letters, std::nullopt).value_or(next);
  }
  return prepared;
}

}  // namespace kontiki::metadata
