// Run: healing and balancing are on from the first fault until the cluster has come to rest. The later phases expect the
// replicas to stay where they are.

#include "sim/run/run.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

namespace kontiki::sim {
namespace {

constexpr std::int64_t kTwoPlansUs = 8 * kSecond;  // beyond heal.after.ms

std::uint64_t reassignments_in(const metadata::Cluster& cluster) {
  std::uint64_t count = 0;
  for (const auto& [name, topic] : cluster.topics())
    for (const metadata::PartitionInfo& info : topic.partitions) count += info.reassignments;
  return count;
}

// For a cluster in three racks.
bool misses_a_rack(const metadata::Cluster& cluster, const std::vector<NodeId>& voters) {
  std::set<std::string> racks;
  for (const NodeId id : voters)
    if (const metadata::Node* node = cluster.node(id)) racks.insert(node->rack);
  return racks.size() < std::min<std::size_t>(voters.size(), 3);
}

}  // namespace

bool Run::set_heal_after(std::int64_t ms) {
  if (plan_.heal_after_ms == 0) return true;
  return submit(metadata::SetBrokerConfigs{.set = {{"heal.after.ms", std::to_string(ms)}}, .remove = {}},
                "the setting heal.after.ms");
}

// Only the operator of the fault "reassign" lowers a replication factor, and never below three.
void Run::check_replication() {
  const metadata::Cluster* newest = cluster_.metadata();
  if (newest == nullptr || plan_.heal_after_ms == 0) return;
  for (const auto& [name, topic] : newest->topics())
    for (const metadata::PartitionInfo& info : topic.partitions) {
      const auto complain = [&](const std::string& what) {
        watch_.judge("healing", fmt::format("log {} of topic {} {}", info.log_id.value, topic.name, what));
      };
      const std::size_t factor = info.founders.size();
      const bool has_grown = factor <= plan_.seeds && plan_.seeds < 3 && info.target().size() == 3;
      if (!info.is_pinned && info.target().size() != factor && !has_grown)
        complain(fmt::format("shall have {} replicas instead of {}", info.target().size(), factor));
      if (info.is_pinned && info.reassignment && info.reassignment->mover == metadata::Mover::kBalancing)
        complain("was placed by hand, and balancing moves it");
      const std::size_t least = plan_.has(FaultKind::kReassign) ? std::min<std::size_t>(factor, 3) : factor;
      for (std::size_t i = 0; i < cluster_.size(); ++i)
        if (const multiraft::Replica* member = cluster_.member(i, info.log_id))
          if (const std::size_t voters = member->core().configuration().voters.size(); voters < least)
            complain(fmt::format("has only {} voters on n{}", voters, i));
    }
}

std::string Run::what_is_not_healed() {
  if (!faults_.all_running()) return "not every broker runs";
  const metadata::Cluster& newest = *cluster_.metadata();
  for (const auto& [name, topic] : newest.topics())
    for (const metadata::PartitionInfo& info : topic.partitions) {
      if (info.reassignment) return fmt::format("log {} of topic {} still moves", info.log_id.value, name);
      if (info.racks_wanted != 0 ||
          (plan_.racks == 3 && !info.is_pinned && misses_a_rack(newest, info.replicas)))
        return fmt::format("log {} of topic {} lacks a rack", info.log_id.value, name);
    }
  for (const auto& [id, node] : newest.nodes()) {
    const bool lives = cluster_.node_of(id).has_value();
    if (lives && newest.is_gone(id)) return fmt::format("broker {} runs, and counts as gone", id.value);
    if (lives) continue;
    if (newest.has_replicas_on(id)) return fmt::format("the dead broker {} has replicas", id.value);
    if (!newest.is_gone(id)) return fmt::format("the dead broker {} does not count as gone", id.value);
  }
  for (std::size_t i = 0; i < cluster_.size(); ++i) {
    const std::vector<NodeId>& voters = cluster_.broker(i).shard(0).quorum().voters;
    const auto runs = [this](NodeId voter) { return cluster_.node_of(voter).has_value(); };
    if (voters.size() != plan_.votes() || !std::ranges::all_of(voters, runs))
      return fmt::format("n{} does not know of {} running voters of the metadata", i, plan_.votes());
    if (plan_.racks == 3 && misses_a_rack(newest, voters)) return "a rack has no vote on the metadata";
  }
  return {};
}

// Nothing changes any more, so a cluster that moves nothing in two plans will never move anything.
bool Run::come_to_rest() {
  if (plan_.heal_after_ms == 0) return true;
  std::string what;
  std::uint64_t reassignments = 0;
  std::int64_t since_us = sim_.now_us();
  const auto rests = [&] {
    what = what_is_not_healed();
    const std::uint64_t now = what.empty() ? reassignments_in(*cluster_.metadata()) : 0;
    if (std::exchange(reassignments, now) != now || !what.empty()) since_us = sim_.now_us();
    return sim_.now_us() - since_us >= plan_.heal_after_ms * 1000 + kTwoPlansUs;
  };
  if (run_until(rests, 2 * kLivenessUs)) return set_heal_after(0) && settle();
  if (watch_.verdicts.clean())
    watch_.verdicts.stuck("healing", what.empty() ? "a settled cluster keeps moving replicas" : what);
  return false;
}

}  // namespace kontiki::sim
