// Faults: a broker dies for good, and a new one with another id, another peer address and an empty disk takes its node.
// A death never takes the majority of a log, so healing can always make up for it.

#include "broker/cluster/controller.h"
#include "metadata/seeds.h"
#include "sim/run/faults.h"

#include <fmt/format.h>

#include <algorithm>

namespace kontiki::sim {
namespace {

constexpr std::uint64_t kDeathsMax = 3;
constexpr std::int64_t kStalkEveryUs = 50'000;

bool is_dead_or(BrokerCluster& cluster, std::size_t victim, NodeId member) {
  if (metadata::Seeds::is_slot(member))
    member = BrokerCluster::node_id(static_cast<std::size_t>(metadata::Seeds::slot(member)));
  return !cluster.node_of(member) || member == cluster.id(victim);
}

// Then no command is under way that a broker has placed by an old view, and the newest metadata is known.
bool is_calm(BrokerCluster& cluster) {
  if (!cluster.all_ready()) return false;
  const Index applied = cluster.metadata()->applied();
  for (std::size_t i = 0; i < cluster.size(); ++i) {
    broker::Controller& controller = cluster.broker(i).controller();
    if (controller.has_commands_under_way() || controller.replica().core().last_index() != applied)
      return false;
    for (std::size_t other = 0; other < cluster.size(); ++other)
      if (!std::ranges::binary_search(cluster.broker(i).shard(0).alive(), cluster.id(other))) return false;
  }
  return true;
}

bool is_minority(std::ptrdiff_t some, const std::vector<NodeId>& all) {
  return all.empty() || 2 * static_cast<std::size_t>(some) < all.size();
}

bool keeps_metadata_majority(BrokerCluster& cluster, std::size_t victim) {
  const auto is_dead = [&](NodeId member) { return is_dead_or(cluster, victim, member); };
  for (std::size_t i = 0; i < cluster.size(); ++i) {
    if (!cluster.runs(i)) continue;
    const Configuration members = cluster.broker(i).controller().replica().core().configuration();
    for (const std::vector<NodeId>* voters : {&members.voters, &members.outgoing})
      if (!is_minority(std::ranges::count_if(*voters, is_dead), *voters)) return false;
  }
  return true;
}

bool keeps_all_majorities(BrokerCluster& cluster, std::size_t victim) {
  const auto is_dead = [&](NodeId member) { return is_dead_or(cluster, victim, member); };
  for (const auto& [name, topic] : cluster.metadata()->topics())
    for (const metadata::PartitionInfo& info : topic.partitions) {
      if (std::ranges::count_if(info.replicas, is_dead) <= 1) continue;
      // The voters of an operator's move may be those of any target that it has had.
      if (info.reassignment && info.reassignment->mover == metadata::Mover::kOperator) return false;
      const auto is_unsure = [&](NodeId id) {
        return is_dead(id) || (info.reassignment && !metadata::has(info.reassignment->before, id));
      };
      if (!is_minority(std::ranges::count_if(info.target(), is_unsure), info.target())) return false;
    }
  return true;
}

}  // namespace

bool Faults::strike_death() {
  std::size_t victim = any_node();
  if (prng_.chance(1, 2))
    for (std::size_t i = 0; i < nodes_.size(); ++i)
      if (cluster_.runs(i) && cluster_.broker(i).controller().replica().is_leader()) victim = i;
  if (!kill_for_good(victim)) return false;
  if (prng_.chance(1, 2)) stalk_target();
  return true;
}

bool Faults::kill_for_good(std::size_t i) {
  if (deaths_ == kDeathsMax || nodes_[i].state != State::kWell || ill() >= plan_.ill_max) return false;
  if (!keeps_metadata_majority(cluster_, i)) return false;
  if (deaths_ > 0 && (!all_running() || !is_calm(cluster_) || !keeps_all_majorities(cluster_, i)))
    return false;
  ++deaths_;
  const NodeId dead = cluster_.id(i);
  nodes_[i].state = State::kDown;
  cluster_.replace(i);
  note(fmt::format("fault: broker {} on n{} dies for good; broker {} will take its node", dead.value, i,
                   cluster_.id(i).value));
  after(span_us(10 * kSecond), [this, i] { restart(i); });
  return true;
}

// A move is over within a second, so a death at a random time would hardly meet one.
void Faults::stalk_target() {
  if (healed_ || deaths_ == kDeathsMax) return;
  if (const metadata::Cluster* newest = cluster_.metadata();
      newest != nullptr && !newest->reassigning().empty()) {
    const metadata::Replicas adding =
        newest->partition(*newest->reassigning().begin()).value().info().adding();
    const auto target = adding.empty() ? std::nullopt : cluster_.node_of(adding.front());
    if (target && kill_for_good(*target)) return count(FaultKind::kDeath);
  }
  after(kStalkEveryUs, [this] { stalk_target(); });
}

}  // namespace kontiki::sim
