// LogReader: reads entries within a budget for one turn. A read from a segment may block the shard, heartbeats
// included, so only such reads count. The Sender and the Applier each own one.
#pragma once

#include "multiraft/replica.h"

#include <span>
#include <vector>

namespace kontiki::multiraft {

std::size_t payload_bytes(std::span<const Entry> entries);

class LogReader {
 public:
  explicit LogReader(ShardParts& shard) : shard_(shard) {}

  void refill(std::size_t bytes) { bytes_left_ = bytes; }
  bool has_budget() const { return bytes_left_ > 0; }
  bool may_read(const Replica& replica, Index first) const;
  Result<std::vector<Entry>, storage::Error> read(const Replica& replica, Index first, Index last,
                                                  std::size_t bytes_max,
                                                  storage::Wait wait = storage::Wait::kForDevice);

 private:
  ShardParts& shard_;
  std::size_t bytes_left_ = 0;
};

}  // namespace kontiki::multiraft
