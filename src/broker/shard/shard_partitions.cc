#include "broker/shard/shard_partitions.h"

#include "multiraft/leadership/leader_table.h"

#include <algorithm>

namespace kontiki::broker {

// A topic's logs ascend. They ascend by one, except where partitions were added or the dead letters have theirs.
std::size_t next_on_shard(const metadata::Topic& topic, std::size_t from, std::size_t shard,
                          std::size_t shard_count) {
  const std::size_t count = topic.partitions.size();
  while (from < count) {
    const LogId log_id = topic.partitions[from].log_id;
    const std::size_t ahead =
        (shard + shard_count - multiraft::shard_of_log(log_id, shard_count)) % shard_count;
    if (ahead == 0) return from;
    const std::size_t last_skipped = std::min(from + ahead, count) - 1;
    const bool ascends_by_one =
        topic.partitions[last_skipped].log_id.value - log_id.value == last_skipped - from;
    from = (ascends_by_one ? last_skipped : from) + 1;
  }
  return count;
}

std::vector<LogId> logs_on_shard(const metadata::Topic& topic, std::size_t shard, std::size_t shard_count) {
  std::vector<LogId> logs;
  for (std::size_t at = next_on_shard(topic, 0, shard, shard_count); at < topic.partitions.size();
       at = next_on_shard(topic, at + 1, shard, shard_count))
    logs.push_back(topic.partitions[at].log_id);
  return logs;
}

}  // namespace kontiki::broker
