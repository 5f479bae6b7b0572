// ConnectionQuota: counts the clients of a broker, in total and by address, and decides whether one more may
// connect. A plain value. Owned by Broker, used on shard 0 only: the other shards ask by posting, so that the
// limits are the broker's and not each shard's part of them.
//
// Bounded by `total_max`.
#pragma once

#include <cstddef>
#include <string>
#include <unordered_map>

namespace kontiki::broker {

class ConnectionQuota {
 public:
  ConnectionQuota(std::size_t total_max, std::size_t per_host_max)
      : total_max_(total_max), per_host_max_(per_host_max) {}

  // Clients that are connected stay, also above the new limits.
  void set_limits(std::size_t total_max, std::size_t per_host_max) {
    total_max_ = total_max;
    per_host_max_ = per_host_max;
  }
  // False if there are as many as there may be. Everybody who came in leaves once.
  bool enter(const std::string& host);
  void leave(const std::string& host);
  bool is_full() const { return total_ >= total_max_; }
  std::size_t size() const { return total_; }

 private:
  std::size_t total_max_;
  std::size_t per_host_max_;
  std::size_t total_ = 0;
  std::unordered_map<std::string, std::size_t> by_host_;  // of those inside
};

}  // namespace kontiki::broker
