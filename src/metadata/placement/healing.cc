#include "metadata/placement/healing.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::metadata {
namespace {

// Between two plans, if no broker changes. Each partition adds half a millisecond.
constexpr std::int64_t kBusyRestMs = 3'000;
constexpr std::int64_t kIdleRestMs = 60'000;
constexpr std::size_t kMovesJudgedAtOnceMax = 1024;

bool is_lost(const ClusterFacts& facts, NodeId broker) {
  return facts.of(broker).life == BrokerFacts::Life::kLost;
}

// The plan may be a minute old.
bool may_start(const PlannedMove& move, const Cluster& cluster, const ClusterFacts& facts, Goal goal) {
  if (cluster.check(move.command) != Error::kNone) return false;
  if (!facts.of(move.to).runs() || facts.of(move.to).is_full()) return false;
  const PartitionInfo& info =
      *cluster.partition(cluster.topic(move.command.id)->name, move.command.partition);
  if (move.from == kNoNode) {
    const auto is_fit = [&](NodeId id) {
      return has(info.replicas, id) || (facts.of(id).runs() && !facts.of(id).is_full());
    };
    return facts.is_at_rest(info) && std::ranges::all_of(move.command.target, is_fit) &&
           lacks_replicas(cluster, *cluster.topic(move.command.id), info, facts.growth);
  }
  if (move.cause == Cause::kLeaves) return is_lost(facts, move.from) && facts.has_majority(info);
  return goal >= (move.cause == Cause::kRacks ? Goal::kRacks : Goal::kBalance) && facts.is_at_rest(info);
}

std::string sentence_for(const PlannedMove& move, const Cluster& cluster) {
  if (move.from == kNoNode)
    return fmt::format("Partition {}-{} gets {} replicas, because the cluster has grown.",
                       cluster.topic(move.command.id)->name, move.command.partition,
                       move.command.target.size());
  std::string why = fmt::format("broker {} is silent", move.from.value);
  if (move.cause == Cause::kRacks) why = "one rack has too many of the partition's replicas";
  if (move.cause == Cause::kFullDisk)
    why = fmt::format("the disk of broker {} is nearly full", move.from.value);
  if (move.cause == Cause::kShare) why = fmt::format("broker {} has far less than its share", move.to.value);
  return fmt::format("{} moves a replica of partition {}-{} from broker {} to broker {}, because {}.",
                     move.cause <= Cause::kRacks ? "Healing" : "Balancing",
                     cluster.topic(move.command.id)->name, move.command.partition, move.from.value,
                     move.to.value, why);
}

// The target of a running move after its withdrawal, and the reason. Healing puts a new replica in the place of the old one.
std::optional<std::pair<Replicas, std::string>> withdrawal_of(const Reassignment& move,
                                                              const Cluster& cluster,
                                                              const ClusterFacts& facts) {
  if (move.mover == Mover::kHealing && move.target.size() > move.before.size())
    for (const NodeId to : move.target) {
      if (has(move.before, to)) continue;
      if (facts.of(to).is_full())
        return std::pair(move.before, fmt::format("the disk of broker {} is full", to.value));
      if (is_lost(facts, to)) return std::pair(move.before, fmt::format("broker {} is silent", to.value));
    }
  if (move.mover == Mover::kOperator || move.target.size() != move.before.size()) return std::nullopt;
  for (std::size_t i = 0; i < move.target.size(); ++i) {
    const NodeId from = move.before[i];
    const NodeId to = move.target[i];
    if (has(move.before, to)) continue;
    const bool heals = move.mover == Mover::kHealing;
    if (heals && has(move.target, from)) continue;
    Replicas target = heals ? move.target : move.before;
    target[i] = from;
    if (heals && facts.of(from).runs() && !facts.of(from).is_full() && !cluster.is_drained(from))
      return std::pair(target, fmt::format("broker {} is back", from.value));
    if (facts.of(to).is_full())
      return std::pair(target, fmt::format("the disk of broker {} is full", to.value));
    if (!heals && is_lost(facts, to)) return std::pair(target, fmt::format("broker {} is silent", to.value));
  }
  return std::nullopt;
}

}  // namespace

// ---- plans ----------------------------------------------------------------------------------------------

Healing::Situation Healing::situation_of(const Cluster& cluster, const ClusterFacts& facts) {
  Situation situation{facts.goal(cluster), {}};
  for (const auto& [id, broker] : facts.brokers)
    situation.second.emplace_back(id, broker.life, broker.running_ms >= facts.heal_after_ms, broker.is_full(),
                                  cluster.is_drained(id));
  return situation;
}

std::unique_ptr<HealingRound> Healing::begin_round(const Cluster& cluster, const ClusterFacts& facts) {
  if (!submitted_.empty()) return nullptr;  // a plan has to see them
  Situation situation = situation_of(cluster, facts);
  const bool has_lost = std::ranges::any_of(facts.brokers, [&](const auto& one) {
    return is_lost(facts, one.first) && !cluster.is_gone(one.first);
  });
  if (!has_lost && situation.first == Goal::kHeal && cluster.reassigning().empty() &&
      !facts.may_grow(cluster)) {
    planned_.clear();
    stuck_.clear();
    stuck_partitions_ = lost_replicas_ = small_partitions_ = 0;
    situation_ = {};
    return nullptr;
  }
  const bool is_waiting =
      planned_.empty() && (lost_replicas_ > 0 || small_partitions_ > 0 || !running_.empty());
  const std::int64_t rest_ms =
      (is_waiting ? kBusyRestMs : std::clamp(facts.heal_after_ms, kBusyRestMs, kIdleRestMs)) +
      static_cast<std::int64_t>(cluster.partition_count() / 2);
  if (situation == situation_ && facts.now_ms - planned_ms_ < rest_ms) return nullptr;
  situation_ = std::move(situation);
  return std::make_unique<HealingRound>(cluster, facts, filling_);
}

// A move may free nothing, since files hold the data of many partitions. The broker's capacity then falls.
void Healing::sized(HealingRound& round) {
  std::erase_if(given_, [&](const auto& one) {
    const auto& [broker, given] = one;
    const auto capacity_bytes = round.planner().capacity_of(broker);
    if (!capacity_bytes || given.bytes == 0 || *capacity_bytes > given.capacity_bytes - given.bytes / 2)
      return true;
    round.planner().keep_full(broker);
    return false;
  });
}

void Healing::finish(HealingRound& round, const Cluster& cluster, const ClusterFacts& facts) {
  HealingRound::Result& result = round.result();
  planned_ms_ = facts.now_ms;
  planned_ = std::move(result.moves);
  for (const auto& [log_id, move] : result.running) running_[log_id] = move;
  stuck_ = std::move(result.stuck);
  stuck_partitions_ = result.stuck_partitions;
  lost_replicas_ = result.lost_replicas;
  small_partitions_ = result.small_partitions;
  if (round.planner().has_balanced()) filling_.clear();
  for (const auto& [to, moves] : planned_)
    if (std::ranges::count(moves, Cause::kShare, &PlannedMove::cause) > 0) filling_.insert(to);
  for (const auto& [id, broker] : facts.brokers) {
    if (round.planner().was_nearly_full(id))
      given_.try_emplace(id, Given{.capacity_bytes = round.planner().capacity_of(id).value_or(0)});
    else
      given_.erase(id);
  }
  forget_finished_moves(cluster);
  find_stalled_moves(cluster, facts);
}

// A leader shares its rate unevenly, so a move may wait long for others, also for an operator's.
void Healing::find_stalled_moves(const Cluster& cluster, const ClusterFacts& facts) {
  std::int64_t copied_bytes = 0;
  std::map<NodeId, StuckHealing> healed;
  for (const auto& [log_id, move] : running_) {
    copied_bytes += move.copied_bytes;
    const auto ref = cluster.partition(log_id);
    if (!ref || move.to == kNoNode) continue;
    const std::optional<Reassignment>& reassignment = ref->info().reassignment;
    if (reassignment && reassignment->mover == Mover::kHealing)
      ++healed.try_emplace(move.to, StuckHealing{.first = log_id, .broker = move.to}).first->second.count;
  }
  const bool has_others = cluster.reassigning().size() > running_.size();
  if (has_others || !progress_ || progress_->copied_bytes != copied_bytes)
    progress_ = Progress{copied_bytes, facts.now_ms};
  if (healed.empty()) progress_.reset();
  if (!progress_ || facts.now_ms - progress_->since_ms < kNoProgressMs) return;
  for (const auto& [to, stalled] : healed) {
    stuck_.push_back(stalled);
    stuck_partitions_ += stalled.count;
  }
}

// ---- moves ----------------------------------------------------------------------------------------------

void Healing::forget_finished_moves(const Cluster& cluster) {
  std::erase_if(running_, [&](const auto& one) {
    if (submitted_.contains(one.first) || cluster.reassigning().contains(one.first)) return false;
    progress_.reset();
    return true;
  });
}

std::vector<Healing::Decision> Healing::decide(const Cluster& cluster, const ClusterFacts& facts) {
  forget_finished_moves(cluster);
  std::vector<Decision> decisions;
  for (auto& [log_id, move] : running_) {
    const auto ref = cluster.partition(log_id);
    if (submitted_.contains(log_id) || !ref) continue;
    const PartitionInfo& info = ref->info();
    if (!info.reassignment) continue;
    auto withdrawal = withdrawal_of(*info.reassignment, cluster, facts);
    if (!withdrawal) continue;
    const MoveReplicas command{ref->topic->id, ref->partition,    info.reassignments,
                               info.target(),  withdrawal->first, info.reassignment->mover};
    if (cluster.check(command) != Error::kNone) continue;
    decisions.push_back({log_id, command,
                         fmt::format("The move of partition {}-{} is withdrawn, because {}.",
                                     ref->topic->name, ref->partition, withdrawal->second),
                         true});
    submitted_.insert(log_id);
    move = {};
  }
  start_moves(cluster, facts, decisions);
  return decisions;
}

void Healing::start_moves(const Cluster& cluster, const ClusterFacts& facts,
                          std::vector<Decision>& decisions) {
  if (planned_.empty()) return;
  // A move that cannot advance takes no place from the others.
  std::map<NodeId, Incoming> incoming;
  std::size_t advancing = 0;
  for (const auto& [log_id, move] : running_) {
    if (!facts.of(move.to).runs() || !facts.has_leader(log_id)) continue;
    ++advancing;
    ++incoming[move.to].moves;
    incoming[move.to].bytes += move.bytes;
  }
  const auto has_place = [&](const Incoming& to) {
    return advancing < kMovesMax &&
           (to.moves < kLargeMovesToOneMax || (to.moves < kMovesToOneMax && to.bytes < kBytesToOneMax));
  };
  const Goal goal = facts.goal(cluster);
  std::size_t left = kMovesJudgedAtOnceMax;
  for (auto& [to, moves] : planned_)
    for (; !moves.empty() && left > 0 && has_place(incoming[to]); moves.pop_front(), --left) {
      const PlannedMove& move = moves.front();
      if (submitted_.contains(move.log_id) || !may_start(move, cluster, facts, goal)) continue;
      decisions.push_back({move.log_id, move.command, sentence_for(move, cluster)});
      submitted_.insert(move.log_id);
      running_[move.log_id] = {.to = to, .bytes = move.bytes};
      if (move.cause == Cause::kFullDisk) given_[move.from].bytes += move.bytes;
      ++advancing;
      ++incoming[to].moves;
      incoming[to].bytes += move.bytes;
    }
  std::erase_if(planned_, [](const auto& one) { return one.second.empty(); });
}

}  // namespace kontiki::metadata
