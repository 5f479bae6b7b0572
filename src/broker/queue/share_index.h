// ShareIndex: the partitions of a shard in which each share group has begun. A partition marks itself when its groups
// change, and the next lookup reads the marked ones. Owned by the ShardBroker.
#pragma once

#include "model/ids.h"

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace kontiki::broker {

class ShardContext;

class ShareIndex {
 public:
  explicit ShareIndex(ShardContext& shard) : shard_(shard) {}

  void mark(LogId partition) { marked_.insert(partition); }
  void remove(LogId partition);
  // Followers are among them.
  std::vector<LogId> partitions_of(const std::string& group);

 private:
  ShardContext& shard_;
  std::set<LogId> marked_;  // bounded by the shard's partitions
  // Invariant: both hold the same pairs. They are true for each partition that is not marked.
  std::map<LogId, std::vector<std::string>> groups_;
  std::map<std::string, std::set<LogId>, std::less<>> partitions_;
};

}  // namespace kontiki::broker
