#include "broker/queue/share_index.h"

#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"

#include <utility>

namespace kontiki::broker {

void ShareIndex::remove(LogId partition) {
  marked_.erase(partition);
  const auto known = groups_.extract(partition);
  if (known.empty()) return;
  for (const std::string& group : known.mapped()) {
    const auto entry = partitions_.find(group);
    entry->second.erase(partition);
    if (entry->second.empty()) partitions_.erase(entry);
  }
}

std::vector<LogId> ShareIndex::partitions_of(const std::string& group) {
  for (const LogId partition : std::exchange(marked_, {})) {
    remove(partition);
    const PartitionHost* host = shard_.host(partition);
    if (host == nullptr) continue;
    for (const auto& [name, window] : host->partition().share_groups().windows()) {
      groups_[partition].push_back(name);
      partitions_[name].insert(partition);
    }
  }
  const auto found = partitions_.find(group);
  if (found == partitions_.end()) return {};
  return {found->second.begin(), found->second.end()};
}

}  // namespace kontiki::broker
