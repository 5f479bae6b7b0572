#include "broker/cluster/links/silences.h"

#include "broker/cluster/cluster_node.h"
#include "broker/cluster/controller.h"
#include "broker/cluster/health/status_board.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker {
namespace {

// After a longer time between two looks, this process has stood still. It cannot know who was silent meanwhile.
constexpr std::int64_t kSilenceStepUsMax = 5 * StatusBoard::kRoundUs / 2;
constexpr std::int64_t kStalledForHealingMs = 5'000;

}  // namespace

void Silences::look() {
  const std::int64_t now_us = broker_.clock().monotonic_us();
  const std::int64_t step_us = now_us - std::exchange(looked_us_, now_us);
  const bool counts = is_counting() && step_us <= kSilenceStepUsMax;
  led_ = broker_.controller().registered() && broker_.controller().replica().is_leader();

  std::map<NodeId, std::int64_t> silent_us;
  for (const auto& [id, node] : broker_.shard(0).cluster().nodes()) {
    if (id == broker_.options().node_id || broker_.status_board().is_heard(id)) continue;
    const auto known = silent_us_.find(id);
    silent_us[id] = known == silent_us_.end() ? 0 : known->second + (counts ? step_us : 0);
  }
  silent_us_ = std::move(silent_us);
}

void Silences::nodes_changed() {
  std::erase_if(silent_us_, [&](const auto& one) { return broker_.status_board().is_heard(one.first); });
}

bool Silences::is_counting() const {
  return led_ && broker_.controller().replica().is_leader();
}

bool Silences::is_lost(NodeId broker) const {
  const std::int64_t heal_after_ms = broker_.shard(0).options().heal_after_ms;
  const auto known = silent_us_.find(broker);
  return heal_after_ms > 0 && known != silent_us_.end() && known->second / 1000 >= heal_after_ms &&
         is_counting();
}

bool Silences::runs(NodeId broker) const {
  const ShardContext& shard = broker_.shard(0);
  if (!std::ranges::binary_search(shard.alive(), broker)) return false;
  const StatusReport* report = broker_.status_board().fresh_report(broker);
  return report != nullptr && report->status.stalled_ms < kStalledForHealingMs;
}

bool Silences::is_gone(NodeId broker) const {
  const ShardContext& shard = broker_.shard(0);
  if (shard.cluster().is_gone(broker)) return true;
  return is_lost(broker) && std::ranges::count(shard.quorum().voters, broker) == 0 &&
         !shard.cluster().has_replicas_on(broker);
}

}  // namespace kontiki::broker
