// Healer: while this broker leads the metadata, it replaces the replicas of lost brokers, balances the others, and marks
// brokers as gone. metadata::Healing decides; this class brings it the facts, and submits and reports its decisions.
// Owned by the Broker, used on shard 0. See docs/design/repair.md.
#pragma once

#include "broker/shard/metrics.h"
#include "env/executor.h"
#include "model/ids.h"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <set>

namespace kontiki::metadata {
class Healing;
class HealingRound;
struct ClusterFacts;
}  // namespace kontiki::metadata

namespace kontiki::broker {

class ClusterNode;

class Healer {
 public:
  explicit Healer(ClusterNode& broker);
  ~Healer();
  Healer(const Healer&) = delete;
  Healer& operator=(const Healer&) = delete;

  void look();  // after each look of the Silences
  HealingMetrics metrics() const;

 private:
  metadata::ClusterFacts facts() const;
  void log_lost_brokers();
  void mark_gone_brokers();
  void end_lead();
  // The task does nothing if this lead has ended before it runs.
  template <class Task>
  auto in_this_lead(Task task);
  void advance();
  void read_round();
  void ask_sizes();
  void plan_round();
  void decide();
  void report_stuck();

  ClusterNode& broker_;
  std::uint64_t lead_ = 0;                         // counts the leads that have ended
  std::unique_ptr<metadata::Healing> healing_;     // null unless this broker heals
  std::unique_ptr<metadata::HealingRound> round_;  // null between two plans
  std::size_t open_sizes_ = 0;                     // brokers whose answers the round waits for
  bool will_advance_ = false;
  std::set<NodeId> logged_lost_;
  std::set<NodeId> marking_;  // a command about each is under way
  HealingMetrics counted_;    // only its counters
};

}  // namespace kontiki::broker
