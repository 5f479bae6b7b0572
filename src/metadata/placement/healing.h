// Healing: the decisions of the metadata's leader about replicas. It says when a new plan is due, starts a bounded number
// of the plan's moves, and withdraws moves that have lost their purpose. Its owner carries the decisions out. It lives for
// one lead, and has no clock and no network. See docs/design/repair.md.
#pragma once

#include "metadata/cluster.h"
#include "metadata/placement/healing_round.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

namespace kontiki::metadata {

class Healing {
 public:
  // A broker is the target of at most kMovesToOneMax moves. Beyond kLargeMovesToOneMax, only while they have less
  // than kBytesToOneMax together.
  static constexpr std::size_t kLargeMovesToOneMax = 4;
  static constexpr std::size_t kMovesToOneMax = 64;
  static constexpr std::int64_t kBytesToOneMax = std::int64_t{1} << 30;
  static constexpr std::size_t kMovesMax = 512;           // in the cluster
  static constexpr std::int64_t kNoProgressMs = 120'000;  // then the running moves are stuck

  struct Decision {
    LogId log_id;
    MoveReplicas command;
    std::string text;  // a sentence for the log
    bool is_withdrawal = false;
  };

  // Null unless a plan is due. The owner reads and sizes the round, calls sized(), plans it, and calls finish().
  // It does not call decide() meanwhile.
  std::unique_ptr<HealingRound> begin_round(const Cluster& cluster, const ClusterFacts& facts);
  void sized(HealingRound& round);
  void finish(HealingRound& round, const Cluster& cluster, const ClusterFacts& facts);

  // The owner submits each command, and calls answered() whatever the result.
  std::vector<Decision> decide(const Cluster& cluster, const ClusterFacts& facts);
  void answered(LogId log_id) { submitted_.erase(log_id); }

  bool is_busy() const { return !planned_.empty() || !running_.empty(); }
  std::size_t running_moves() const { return running_.size(); }
  // As of the last plan.
  const std::vector<StuckHealing>& stuck() const { return stuck_; }
  std::size_t stuck_partitions() const { return stuck_partitions_; }
  std::size_t lost_replicas() const { return lost_replicas_; }

 private:
  // A change of this is a reason for a new plan.
  using BrokerState = std::tuple<NodeId, BrokerFacts::Life, bool, bool, bool>;
  using Situation = std::pair<Goal, std::vector<BrokerState>>;
  struct Given {                      // by a nearly full broker
    std::int64_t capacity_bytes = 0;  // before
    std::int64_t bytes = 0;
  };
  struct Progress {
    std::int64_t copied_bytes = 0;
    std::int64_t since_ms = 0;
  };
  struct Incoming {
    std::size_t moves = 0;
    std::int64_t bytes = 0;
  };

  static Situation situation_of(const Cluster& cluster, const ClusterFacts& facts);
  void find_stalled_moves(const Cluster& cluster, const ClusterFacts& facts);
  void forget_finished_moves(const Cluster& cluster);
  void start_moves(const Cluster& cluster, const ClusterFacts& facts, std::vector<Decision>& decisions);

  Situation situation_;  // at the start of the last plan
  std::int64_t planned_ms_ = 0;
  std::map<NodeId, std::deque<PlannedMove>> planned_;  // by target. Invariant: none is empty.
  std::map<LogId, OwnMove> running_;
  std::set<LogId> submitted_;  // and not answered. Invariant: each is in running_.
  std::set<NodeId> filling_;
  std::map<NodeId, Given> given_;
  std::optional<Progress> progress_;  // of all running moves, since one has ended
  std::vector<StuckHealing> stuck_;
  std::size_t stuck_partitions_ = 0;
  std::size_t lost_replicas_ = 0;
  std::size_t small_partitions_ = 0;
};

}  // namespace kontiki::metadata
