#include "metadata/partition_index.h"

#include <iterator>

namespace kontiki::metadata {

std::optional<PartitionIndex::Place> PartitionIndex::find(LogId log_id) const {
  const auto after = runs_.upper_bound(log_id);
  if (after == runs_.begin()) return std::nullopt;
  const auto& [first, run] = *std::prev(after);
  const std::uint64_t distance = log_id.value - first.value;
  if (distance >= run.count) return std::nullopt;
  return Place{run.first.topic, run.first.partition + static_cast<std::int32_t>(distance)};
}

// Runs that follow each other are joined, so that a snapshot gives the same index as the commands.
void PartitionIndex::add(LogId first, std::size_t count, const Place& place) {
  size_ += count;
  if (find(LogId(first.value - 1)) == Place{place.topic, place.partition - 1})
    std::prev(runs_.upper_bound(first))->second.count += count;
  else
    runs_.emplace(first, Run{place, count});
}

void PartitionIndex::remove_from(LogId first) {
  const auto at = runs_.find(first);
  if (at == runs_.end()) return;
  size_ -= at->second.count;
  runs_.erase(at);
}

}  // namespace kontiki::metadata
