// ResultIndexBudget: the memory that the indexes of all topics of results take on this broker. Each shard counts its own
// replicas, and tells the other shards in steps. Owned by Queues. See docs/design/results.md.
#pragma once

#include "model/ids.h"

#include <cstddef>
#include <unordered_map>
#include <vector>

namespace kontiki::broker {

class ShardContext;

class ResultIndexBudget {
 public:
  using OfShard = ResultIndexBudget* (*)(ShardContext&);
  ResultIndexBudget(ShardContext& shard, OfShard of_shard);

  void count(LogId partition, std::size_t bytes);  // replaces the replica's earlier count
  // Whether the budget is used up, and an index of this size has more than an equal part of it.
  bool is_exceeded_by(std::size_t bytes) const;
  std::size_t bytes_of_shard() const { return bytes_; }

 private:
  struct Sum {
    std::size_t bytes = 0;
    std::size_t indexes = 0;
  };

  ShardContext& shard_;
  const OfShard of_shard_;
  const std::size_t bytes_max_;
  std::unordered_map<LogId, std::size_t> replicas_;  // of this shard. Invariant: no count is 0.
  std::vector<Sum> told_;                            // by shard
  std::size_t bytes_ = 0;                            // Invariant: the sum of replicas_.
};

}  // namespace kontiki::broker
