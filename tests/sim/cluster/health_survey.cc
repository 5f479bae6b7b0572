#include "sim/cluster/health_survey.h"

#include "broker/cluster/clocks/clock_vote.h"
#include "broker/cluster/health/health.h"
#include "metadata/names.h"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

namespace kontiki::sim {
namespace {

constexpr int kRightHealthRounds = 3;
constexpr std::int64_t kHealthRoundUs = kSecond / 2;

bool has_disk_room(BrokerCluster& cluster, std::size_t node) {
  return cluster.broker(node).disk_watch().room() == multiraft::DiskRoom::kEnough;
}

void add_partition_truth(BrokerCluster& cluster, const std::string& topic,
                         const metadata::PartitionInfo& info, HealthTruth& truth) {
  const std::string name = fmt::format("log {} of topic {}", info.log_id.value, topic);
  std::size_t takers = 0;
  for (const NodeId id : info.replicas) {
    const auto node = cluster.node_of(id);
    const multiraft::Replica* member = node ? cluster.member(*node, info.log_id) : nullptr;
    if (member == nullptr || member->core().in_doubt() || member->leader() == kNoNode)
      truth.weakness = fmt::format("{} lacks its replica on broker {}", name, id.value);
    else if (metadata::is_internal_topic(topic) || has_disk_room(cluster, *node))
      ++takers;
  }
  if (2 * takers <= info.target().size()) truth.outage = name + " has no majority that takes messages";
  if (!cluster.leader(info.log_id)) truth.outage = name + " has no leader that serves";
}

}  // namespace

HealthTruth health_truth_of(BrokerCluster& cluster) {
  HealthTruth truth{.outage = "the metadata has no leader"};
  std::vector<std::int64_t> times_ms;
  for (std::size_t i = 0; i < cluster.size(); ++i) {
    times_ms.push_back(cluster.node(i).clock().wall_ms());
    if (!cluster.runs(i)) continue;
    if (cluster.member(i, kMetadataLog)->is_leader()) truth.outage.clear();
    if (!has_disk_room(cluster, i)) truth.weakness = fmt::format("the disk of n{} is full", i);
  }
  // A clock that has drifted stays wrong. The brokers measure that with a small error.
  truth.has_wrong_clock =
      std::ranges::max(times_ms) - std::ranges::min(times_ms) > broker::kClocksAgreeMs * 9 / 10;
  const metadata::Cluster& newest = *cluster.metadata();
  for (const auto& [id, registered] : newest.nodes())
    if (const auto node = cluster.node_of(id); !(node && cluster.runs(*node)) && !newest.is_gone(id))
      truth.weakness = fmt::format("broker {} is down", id.value);
  for (const auto& [name, topic] : newest.topics())
    for (const metadata::PartitionInfo& info : topic.partitions)
      add_partition_truth(cluster, name, info, truth);
  return truth;
}

bool HealthSurvey::agrees() {
  if (tally_->open > 0) return false;
  if (tally_->right_rounds >= kRightHealthRounds) return true;
  if (sim_.now_us() < next_round_us_) return false;
  next_round_us_ = sim_.now_us() + kHealthRoundUs;
  ++tally_->right_rounds;
  for (std::size_t i = 0; i < cluster_.size(); ++i)
    if (cluster_.runs(i)) ask(i);
  return false;
}

void HealthSurvey::ask(std::size_t node) {
  ++tally_->open;
  const auto judge = [&cluster = cluster_, tally = tally_,
                      node](const std::vector<broker::ReportedFinding>& findings) {
    --tally->open;
    const std::string wrong = check_health(health_truth_of(cluster), findings);
    if (wrong.empty()) return;
    tally->right_rounds = 0;
    tally->complaint = fmt::format("at n{}, {}", node, wrong);
  };
  cluster_.node(node).executor(0).post(
      [&first = cluster_.broker(node).shard(0), judge] { broker::ask_health(first, judge); });
}

}  // namespace kontiki::sim
