// Replicas: the replicas that one shard holds, one ReplicaHost for each raft log of a topic. A part of the shard.
// The ShardBroker creates and removes them as the metadata says.
#pragma once

#include "broker/intake/recent_batches.h"
#include "broker/replicas/replica_host.h"
#include "metadata/cluster.h"
#include "model/ids.h"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

namespace kontiki::broker {

class CommandHost;
class CoordinatorHost;
class PartitionHost;
class TransactionHost;

class Replicas {
 public:
  // The pointers are `replica` as what it is. Those of other kinds are null.
  struct Hosted {
    std::unique_ptr<ReplicaHost> replica = {};
    PartitionHost* partition = nullptr;
    CommandHost* commands = nullptr;  // either of the next two
    CoordinatorHost* coordinator = nullptr;
    TransactionHost* transactions = nullptr;
    std::int64_t since_us = 0;  // monotonic
  };

  explicit Replicas(const metadata::Cluster& cluster) : cluster_(cluster) {}

  const std::unordered_map<LogId, Hosted>& all() const { return hosts_; }
  void add(LogId log_id, Hosted hosted) { hosts_.emplace(log_id, std::move(hosted)); }
  std::unique_ptr<ReplicaHost> take(LogId log_id);  // null if there is none

  // What this shard has for a log; null if it has nothing, or something of another kind.
  ReplicaHost* replica(LogId log_id) const { return find(log_id).replica.get(); }
  PartitionHost* host(LogId log_id) const { return find(log_id).partition; }
  CommandHost* command_host(LogId log_id) const { return find(log_id).commands; }
  CoordinatorHost* coordinator(LogId log_id) const { return find(log_id).coordinator; }
  TransactionHost* transaction_host(LogId log_id) const { return find(log_id).transactions; }
  // The logs that this shard leads.
  std::vector<LogId> leads() const;
  // The logs on this shard that coordinate consumer groups.
  std::vector<LogId> coordinators() const;

  // Bytes of the batches for which their partitions have no room yet, all together.
  std::size_t queued_bytes() const { return queued_bytes_; }
  void count_queued(std::int64_t bytes) { queued_bytes_ += static_cast<std::size_t>(bytes); }
  // Calls between leaders and followers for consumers with a rack, which have no answer yet.
  std::size_t& rack_calls() { return rack_calls_; }
  intake::RecentBatches& recent_batches() { return recent_batches_; }
  static constexpr std::int64_t kRefusalLoggedEveryUs = 10'000'000;
  bool may_log_refusal(std::int64_t now_us) {
    if (now_us < refusals_quiet_until_us_) return false;
    refusals_quiet_until_us_ = now_us + kRefusalLoggedEveryUs;
    return true;
  }
  // Returns true once for each topic. When too many topics are noted, all are forgotten.
  bool may_log_undated(const std::string& topic) {
    if (undated_topics_.contains(topic)) return false;
    if (undated_topics_.size() >= kUndatedTopicsMax) undated_topics_.clear();
    return undated_topics_.insert(topic).second;
  }

 private:
  static constexpr std::size_t kUndatedTopicsMax = 10'000;
  const Hosted& find(LogId log_id) const;

  const metadata::Cluster& cluster_;
  const Hosted none_ = {};
  std::unordered_map<LogId, Hosted> hosts_;
  std::size_t queued_bytes_ = 0;  // Invariant: the sum of the partitions'
  std::size_t rack_calls_ = 0;
  intake::RecentBatches recent_batches_;
  std::int64_t refusals_quiet_until_us_ = 0;  // monotonic
  std::set<std::string> undated_topics_;
};

}  // namespace kontiki::broker
