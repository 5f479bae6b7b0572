// StateBudget: the memory that the state of all partitions on this broker takes, and whether more may come. Each shard
// counts its own replicas, and tells the other shards in steps. A part of the shard. See docs/design/jobs.md.
#pragma once

#include "broker/intake/state_room.h"
#include "model/finding.h"
#include "model/ids.h"

#include <cstddef>
#include <optional>
#include <unordered_map>
#include <utility>
#include <vector>

namespace kontiki::partition {
class Partition;
}

namespace kontiki::broker {

class ShardContext;

// An estimate.
struct StateBytes {
  std::size_t charged = 0;  // ids, tokens, batches, steps and delayed records: a refusal stops them
  std::size_t other = 0;    // producers, share groups, indexes and aborted transactions: only for the warning
  // The bytes and the number of the indexes of results. They have a bound of their own, so all() leaves them out.
  std::size_t results = 0;
  std::size_t result_indexes = 0;

  static StateBytes of(const partition::Partition& partition);
  std::size_t all() const { return charged + other; }
  void replace(StateBytes before, StateBytes after);  // one part of this sum
  friend bool operator==(const StateBytes&, const StateBytes&) = default;
};

class StateBudget {
 public:
  explicit StateBudget(ShardContext& shard);

  void count(LogId log_id, StateBytes bytes);  // replaces the replica's earlier count
  // The indexes of all queues of the shard take the place of the metadata's log, which has no count of its own.
  void count_indexes(std::size_t bytes) { count(kMetadataLog, {.other = bytes}); }
  // Replaces the earlier size of the replica's index of results. count() leaves that size alone.
  void count_result_index(LogId log_id, std::size_t bytes);
  // Whether the indexes of results take over half of the budget, and one of this size has more than an equal part of that.
  bool is_result_index_too_large(std::size_t bytes) const;
  StateBytes of_shard() const { return own_; }
  intake::StateRoom room_of(LogId log_id) const;

  std::vector<LogId> charged_replicas() const;

  // The other brokers whose budget is used up.
  void set_full_brokers(std::vector<NodeId> full) { full_brokers_ = std::move(full); }
  bool knows_of_shortage() const { return shown_ || !full_brokers_.empty(); }  // on shard 0

 private:
  void set(LogId log_id, StateBytes bytes);
  void take(std::size_t shard, StateBytes bytes);
  void show();

  ShardContext& shard_;
  const std::size_t bytes_max_;

  std::unordered_map<LogId, StateBytes> replicas_;  // of this shard. Invariant: no count is 0.
  std::vector<StateBytes> told_;                    // by shard
  std::vector<NodeId> full_brokers_;
  std::optional<FindingKind> shown_;  // on shard 0

  StateBytes own_;     // Invariant: the sum of replicas_.
  StateBytes broker_;  // Invariant: the sum of told_.
};

}  // namespace kontiki::broker
