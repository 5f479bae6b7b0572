#include "metadata/placement/healing_round.h"

#include "metadata/levels.h"

#include <algorithm>
#include <utility>

namespace kontiki::metadata {
namespace {

using Life = BrokerFacts::Life;

constexpr std::size_t kRoundPartitionsPerStep = 2048;
constexpr std::int64_t kPauseAfterStartMs =
    60'000;  // the next broker of a rolling restart stops within this time

std::vector<Shelf> shelves_of(const Cluster& cluster, const ClusterFacts& facts,
                              const std::set<NodeId>& filling) {
  std::vector<Shelf> shelves;
  for (const auto& [id, node] : cluster.nodes()) {
    const BrokerFacts& broker = facts.of(id);
    if (broker.life == Life::kLost) continue;
    Shelf::Takes takes =
        broker.running_ms >= facts.heal_after_ms ? Shelf::Takes::kAll : Shelf::Takes::kHealing;
    if (!broker.runs() || cluster.is_drained(id)) takes = Shelf::Takes::kNothing;
    shelves.push_back({id, node.rack, takes, broker.free_bytes, filling.contains(id)});
  }
  return shelves;
}

NodeId first_without(const Replicas& some, const Replicas& others) {
  const auto found = std::ranges::find_if(some, [&](NodeId node) { return !has(others, node); });
  return found == some.end() ? kNoNode : *found;
}

}  // namespace

const BrokerFacts& ClusterFacts::of(NodeId broker) const {
  static const BrokerFacts kUnknown;
  const auto found = brokers.find(broker);
  return found == brokers.end() ? kUnknown : found->second;
}

// The metadata does not say whether the voters of a moving partition are still the old ones.
bool ClusterFacts::has_majority(const PartitionInfo& info) const {
  const auto is_majority = [&](const Replicas& voters) {
    const auto heard =
        std::ranges::count_if(voters, [&](NodeId node) { return of(node).life >= Life::kHeard; });
    return 2 * static_cast<std::size_t>(heard) > voters.size();
  };
  return (is_majority(info.target()) || (info.reassignment && is_majority(info.reassignment->before))) &&
         has_leader(info.log_id);
}

bool ClusterFacts::is_at_rest(const PartitionInfo& info) const {
  return !info.reassignment &&
         std::ranges::all_of(info.replicas, [&](NodeId node) { return of(node).runs(); }) &&
         has_leader(info.log_id);
}

Goal ClusterFacts::goal(const Cluster& cluster) const {
  bool has_taker = false;
  for (const auto& [id, broker] : brokers) {
    if (broker.life == Life::kLost || cluster.is_drained(id)) continue;
    if (!broker.runs() || broker.running_ms < std::min(heal_after_ms, kPauseAfterStartMs)) return Goal::kHeal;
    has_taker |= broker.running_ms >= heal_after_ms;
  }
  if (!has_taker || brokers.size() < 2) return Goal::kHeal;
  return balances ? Goal::kBalance : Goal::kRacks;
}

bool ClusterFacts::may_grow(const Cluster& cluster) const {
  const auto takers = std::ranges::count_if(
      brokers, [&](const auto& one) { return one.second.runs() && !cluster.is_drained(one.first); });
  return cluster.level() >= kLevelOfGrowth && std::cmp_greater_equal(takers, kSafeReplicas) &&
         has_outgrown_founders(cluster);
}

HealingRound::HealingRound(const Cluster& cluster, const ClusterFacts& facts, const std::set<NodeId>& filling)
    : planner_(shelves_of(cluster, facts, filling), facts.goal(cluster)) {
  planner_.reserve(cluster.partition_count());
  seen_.reserve(cluster.partition_count());
}

bool HealingRound::read(const Cluster& cluster, const ClusterFacts& facts) {
  std::size_t left = kRoundPartitionsPerStep;
  const bool grows = facts.may_grow(cluster);
  for (auto at = cluster.topics().lower_bound(topic_); at != cluster.topics().end(); ++at) {
    if (at->first != topic_) next_partition_ = 0;
    topic_ = at->first;
    for (; next_partition_ < at->second.partitions.size(); ++next_partition_) {
      if (left-- == 0) return false;
      const PartitionInfo& info = at->second.partitions[next_partition_];
      add(info, next_partition_ == 0, grows && lacks_replicas(cluster, at->second, info, facts.growth),
          facts);
    }
  }
  return true;
}

void HealingRound::add(const PartitionInfo& info, bool begins_topic, bool is_small,
                       const ClusterFacts& facts) {
  const std::size_t number = seen_.size();
  seen_.push_back({info.log_id, info.reassignments});
  const bool is_at_rest = facts.is_at_rest(info);
  Replicas slots = info.target();
  if (is_small) ++result_.small_partitions;
  if (is_small && is_at_rest) slots.resize(kSafeReplicas, kNoNode);
  planner_.add(slots, {.begins_topic = begins_topic,
                       .has_majority = is_at_rest || facts.has_majority(info),
                       .may_balance = is_at_rest && !info.is_pinned,
                       .has_lost_rack = is_at_rest && info.racks_wanted != 0});
  for (const NodeId node : info.replicas) {
    const BrokerFacts& broker = facts.of(node);
    if (broker.life == Life::kLost) ++result_.lost_replicas;
    if (!broker.runs()) continue;
    questions_[node].push_back(info.log_id);
    asked_[node].push_back(number);
  }
  if (!info.reassignment || info.reassignment->mover == Mover::kOperator) return;
  running_[number] = info.log_id;
  result_.running[info.log_id].to = first_without(info.target(), info.reassignment->before);
}

void HealingRound::set_sizes(NodeId broker, const std::optional<std::vector<std::int64_t>>& sizes) {
  const std::vector<std::size_t> numbers = std::move(asked_[broker]);
  if (!sizes || sizes->size() != numbers.size()) return planner_.close(broker);
  for (std::size_t i = 0; i < numbers.size(); ++i) planner_.set_size(numbers[i], broker, (*sizes)[i]);
  for (const auto& [number, log_id] : running_) {
    OwnMove& move = result_.running[log_id];
    move.bytes = planner_.bytes_of(number);
    const auto at = std::ranges::lower_bound(numbers, number);
    if (move.to == broker && at != numbers.end() && *at == number)
      move.copied_bytes = (*sizes)[static_cast<std::size_t>(at - numbers.begin())];
  }
}

bool HealingRound::plan(const Cluster& cluster) {
  if (!planner_.step()) return false;
  std::deque<Planner::Move>& moves = planner_.moves();
  for (std::size_t left = kRoundPartitionsPerStep; left > 0; --left) {
    if (!moves.empty()) {
      take_move(cluster, std::move(moves.front()));
      moves.pop_front();
    } else if (next_skipped_ < planner_.skipped().size()) {
      take_skipped(cluster, planner_.skipped()[next_skipped_++]);
    } else {
      return true;
    }
  }
  return false;
}

void HealingRound::take_move(const Cluster& cluster, Planner::Move move) {
  const Seen& seen = seen_[move.partition];
  const auto ref = cluster.partition(seen.log_id);
  if (!ref) return;  // deleted since
  Mover mover = move.cause == Cause::kRacks ? Mover::kRacks : Mover::kBalancing;
  if (move.cause == Cause::kLeaves)
    mover = ref->info().reassignment ? ref->info().reassignment->mover : Mover::kHealing;
  const NodeId from = first_without(move.before, move.after);
  const NodeId to = first_without(move.after, move.before);
  result_.moves[to].push_back({seen.log_id,
                               {ref->topic->id, ref->partition, seen.reassignments, std::move(move.before),
                                std::move(move.after), mover},
                               move.cause,
                               from,
                               to,
                               planner_.bytes_of(move.partition)});
}

void HealingRound::take_skipped(const Cluster& cluster, const Planner::Skipped& skipped) {
  if (skipped.node == kNoNode) return;  // the finding few_replicas names it
  const LogId log_id = seen_[skipped.partition].log_id;
  const auto ref = cluster.partition(log_id);
  if (!ref) return;
  ++result_.stuck_partitions;
  std::vector<StuckHealing>& stuck = result_.stuck;
  if (std::exchange(stuck_topic_, ref->topic->id) != ref->topic->id) stuck_of_topic_ = stuck.size();
  for (StuckHealing& one : std::span(stuck).subspan(stuck_of_topic_)) {
    if (one.broker != skipped.node || one.obstacle != skipped.obstacle) continue;
    ++one.count;
    return;
  }
  if (stuck.size() < kStuckListedMax) stuck.push_back({log_id, 1, skipped.node, skipped.obstacle});
}

}  // namespace kontiki::metadata
