// HealingRound: one plan of the metadata's leader. It reads the metadata, takes the sizes that its owner has asked the
// brokers for, and runs the Planner. Each call is a short step, and the metadata may change between two of them: a
// command carries what its plan saw. Has no clock and no network. See docs/design/repair.md.
#pragma once

#include "metadata/cluster.h"
#include "metadata/placement/growth.h"
#include "metadata/placement/planner.h"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

namespace kontiki::metadata {

struct BrokerFacts {
  enum class Life : std::uint8_t {
    kLost,    // silent for heal.after.ms, or gone
    kSilent,  // for a shorter time
    kHeard,   // by another broker, or without a status
    kRuns,
  };
  Life life = Life::kSilent;
  std::int64_t running_ms = 0;
  std::optional<std::int64_t> free_bytes = {};  // as in Shelf

  bool runs() const { return life == Life::kRuns; }
  bool is_full() const { return free_bytes && *free_bytes <= 0; }
};

// The metadata's leader knows these facts beside the metadata.
struct ClusterFacts {
  std::map<NodeId, BrokerFacts> brokers = {};
  std::function<bool(LogId)> has_leader = {};
  std::int64_t now_ms = 0;  // monotonic
  std::int64_t heal_after_ms = 0;
  bool balances = false;
  GrowthRule growth = {};

  const BrokerFacts& of(NodeId broker) const;  // an unknown broker is silent
  bool has_majority(const PartitionInfo& info) const;
  // It has a leader, all its brokers run, and it is not being reassigned.
  bool is_at_rest(const PartitionInfo& info) const;
  // Only healing goes on while a broker is down for a short time or has just started.
  Goal goal(const Cluster& cluster) const;
  // The cluster has grown, and three of its brokers can take replicas now.
  bool may_grow(const Cluster& cluster) const;
};

struct PlannedMove {
  LogId log_id;
  MoveReplicas command;
  Cause cause = Cause::kLeaves;
  NodeId from;  // kNoNode: the move only adds replicas
  NodeId to;    // the first new broker
  std::int64_t bytes = 0;
};

// A reassignment of the metadata's leader, this one or an earlier one.
struct OwnMove {
  NodeId to = kNoNode;  // none: it is being withdrawn
  std::int64_t bytes = 0;
  std::int64_t copied_bytes = 0;
};

// The partitions of one topic that cannot be healed, for one reason.
struct StuckHealing {
  LogId first;
  std::size_t count = 0;
  NodeId broker;                          // the lost one; without an obstacle, the target that gets nothing
  std::optional<Obstacle> obstacle = {};  // none: the moves have started, and do not advance
};

class HealingRound {
 public:
  static constexpr std::size_t kStuckListedMax = 100;

  struct Result {
    std::map<NodeId, std::deque<PlannedMove>> moves = {};  // by target
    std::map<LogId, OwnMove> running = {};
    std::vector<StuckHealing> stuck = {};
    std::size_t stuck_partitions = 0;  // also those that are not listed
    std::size_t lost_replicas = 0;     // on lost brokers
    std::size_t small_partitions = 0;  // that lack replicas
  };

  // `filling`: see Shelf::is_filling.
  HealingRound(const Cluster& cluster, const ClusterFacts& facts, const std::set<NodeId>& filling);

  // First this, until it returns true.
  bool read(const Cluster& cluster, const ClusterFacts& facts);
  // Then the sizes of the replicas of each running broker. None: the broker has not answered.
  std::map<NodeId, std::vector<LogId>> take_questions() { return std::move(questions_); }
  void set_sizes(NodeId broker, const std::optional<std::vector<std::int64_t>>& sizes);
  // Then this, until it returns true.
  bool plan(const Cluster& cluster);

  Planner& planner() { return planner_; }
  Result& result() { return result_; }

 private:
  struct Seen {
    LogId log_id;
    std::uint64_t reassignments = 0;
  };
  void add(const PartitionInfo& info, bool begins_topic, bool is_small, const ClusterFacts& facts);
  void take_move(const Cluster& cluster, Planner::Move move);
  void take_skipped(const Cluster& cluster, const Planner::Skipped& skipped);

  Planner planner_;
  std::string topic_;               // that read() is in
  std::size_t next_partition_ = 0;  // of that topic
  std::vector<Seen> seen_;          // by the planner's number
  std::map<NodeId, std::vector<LogId>> questions_;
  std::map<NodeId, std::vector<std::size_t>> asked_;  // the numbers of those partitions
  std::map<std::size_t, LogId> running_;              // by number
  std::size_t next_skipped_ = 0;
  TopicId stuck_topic_;             // of the last skipped partition
  std::size_t stuck_of_topic_ = 0;  // where its entries begin
  Result result_;
};

}  // namespace kontiki::metadata
