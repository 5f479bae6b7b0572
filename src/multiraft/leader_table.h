// LeaderTable: the leader of each log, as far as this shard knows. Every leader announces itself to every
// broker, so that any broker can answer Kafka's Metadata. One copy per shard; announcements of an older term
// are dropped.
#pragma once

#include "model/ids.h"

#include <cstdint>
#include <unordered_map>
#include <vector>

namespace kontiki::multiraft {

struct Leadership {
  LogId log_id;
  Term term;
  NodeId leader = kNoNode;
  std::vector<NodeId> in_sync;  // replicas that keep up with the leader, itself included; sorted
  friend bool operator==(const Leadership&, const Leadership&) = default;
};

class LeaderTable {
 public:
  // Returns true if the table has changed.
  bool update(const Leadership& leadership) {
    auto& known = table_[leadership.log_id];
    if (leadership.term < known.term || (leadership.term == known.term && known == leadership)) return false;
    known = leadership;
    return true;
  }
  const Leadership* find(LogId log_id) const {
    const auto at = table_.find(log_id);
    return at == table_.end() ? nullptr : &at->second;
  }
  void forget(LogId log_id) { table_.erase(log_id); }

 private:
  std::unordered_map<LogId, Leadership> table_;
};

}  // namespace kontiki::multiraft
