// RackConsumers: the connections of one shard that may read from this broker as a follower. A broker that stops sends them
// to the leaders first (docs/design/paths.md). Owned by the ShardContext, used on its shard.
//
// Bounded by the shard's connections.
#pragma once

#include <algorithm>
#include <cstdint>
#include <unordered_set>

namespace kontiki::broker {

class RackConsumers {
 public:
  void add(std::uint64_t connection) { connections_.insert(connection); }
  void remove(std::uint64_t connection) { connections_.erase(connection); }
  // Until then a leader may send a consumer here, or an answer is on its way out.
  void stay_until(std::int64_t us) { needed_until_us_ = std::max(needed_until_us_, us); }

  // From now on no replica of the shard serves as a follower.
  void leave() { is_leaving_ = true; }
  bool is_leaving() const { return is_leaving_; }
  bool is_sent_away(std::uint64_t connection) const {
    return is_leaving_ && connections_.contains(connection);
  }
  bool is_empty() const { return connections_.empty(); }
  bool are_gone(std::int64_t now_us) const { return connections_.empty() && now_us >= needed_until_us_; }

 private:
  std::unordered_set<std::uint64_t> connections_;
  std::int64_t needed_until_us_ = 0;
  bool is_leaving_ = false;
};

}  // namespace kontiki::broker
