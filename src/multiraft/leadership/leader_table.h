// LeaderTable: the leader of each log, as far as this shard knows. Every leader announces itself to every
// broker, so that any broker can answer Kafka's Metadata. A shard keeps the leaders of its own logs. It reads
// the others in a table that all shards share (leader_relay.h). Neither changes while a task reads it.
#pragma once

#include "base/shared_map.h"
#include "model/ids.h"

#include <cstddef>
#include <cstdint>
#include <unordered_map>
#include <utility>
#include <vector>

namespace kontiki::multiraft {

struct Leadership {
  LogId log_id;
  Term term;
  NodeId leader = kNoNode;
  std::vector<NodeId> in_sync;  // replicas that keep up with the leader, itself included; sorted
  friend bool operator==(const Leadership&, const Leadership&) = default;

  // An announcement of an older term is no news. `known` may be null.
  bool is_news_to(const Leadership* known) const {
    return known == nullptr || (term >= known->term && *this != *known);
  }
};

using SharedLeaders = SharedMap<Leadership>;  // by log

inline std::size_t shard_of_log(LogId log_id, std::size_t shard_count) {
  return static_cast<std::size_t>(log_id.value % shard_count);
}

class LeaderTable {
 public:
  LeaderTable() = default;
  LeaderTable(std::size_t shard, std::size_t shard_count) : shard_(shard), shard_count_(shard_count) {}

  bool owns(LogId log_id) const { return shard_of_log(log_id, shard_count_) == shard_; }
  const Leadership* find(LogId log_id) const {
    if (!owns(log_id)) return shared_.find(log_id.value);
    const auto at = own_.find(log_id);
    return at == own_.end() ? nullptr : &at->second;
  }

  // Calls `visit` with the leadership of each log, in no order.
  void for_each(const auto& visit) const {
    for (const auto& [log_id, leadership] : own_) visit(leadership);
    shared_.for_each([&](const Leadership& leadership) {
      if (!owns(leadership.log_id)) visit(leadership);
    });
  }

  // These two take logs of this shard. They return true if the table has changed.
  bool update(const Leadership& leadership) {
    if (!leadership.is_news_to(find(leadership.log_id))) return false;
    own_[leadership.log_id] = leadership;
    return true;
  }
  bool forget(LogId log_id) { return own_.erase(log_id) != 0; }

  void set_shared(SharedLeaders shared) { shared_ = std::move(shared); }

 private:
  std::size_t shard_ = 0;
  std::size_t shard_count_ = 1;
  std::unordered_map<LogId, Leadership> own_;
  SharedLeaders shared_;
};

}  // namespace kontiki::multiraft
