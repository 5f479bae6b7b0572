#include "broker/cluster/level_keeper.h"

#include "base/log.h"
#include "broker/cluster/cluster_node.h"
#include "broker/cluster/cluster_shard.h"
#include "broker/cluster/controller.h"
#include "broker/cluster/peer_calls.h"

#include <algorithm>
#include <vector>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kLookEveryUs = 1'000'000;
constexpr std::int64_t kRaiseTimeoutUs = 5'000'000;

}  // namespace

void LevelKeeper::look_later() {
  broker_.shard(0).deadlines().after(kLookEveryUs, [this] { look(); });
}

void LevelKeeper::look() {
  const metadata::Cluster& cluster = broker_.shard(0).cluster();
  const std::uint32_t own = broker_.options().known_level;
  if (cluster.level() >= own) return;  // for good
  if (!broker_.controller().replica().is_leader() || !are_all_registered()) return look_later();
  lowest_ = own;
  open_ = cluster.nodes().size();
  // Also those that do not answer: they come back with whatever version they have.
  for (const auto& [id, node] : cluster.nodes()) {
    if (id == broker_.options().node_id)
      answered(own);
    else
      ask_level(broker_, id, [this](std::uint32_t level) { answered(level); });
  }
}

void LevelKeeper::answered(std::uint32_t level) {
  lowest_ = std::min(lowest_, level);
  if (--open_ > 0) return;
  if (lowest_ <= broker_.shard(0).cluster().level()) return look_later();
  broker_.shard(0).submit(
      metadata::RaiseLevel{lowest_}, kRaiseTimeoutUs, [this, level = lowest_](const SubmitResult& result) {
        if (result && result->error == metadata::Error::kNone)
          log(LogLevel::kInfo, "All brokers know level {} now: what came with it can be used.", level);
        look_later();
      });
}

// In a new cluster those that found it with this one may be about to come.
bool LevelKeeper::are_all_registered() const {
  const ClusterShard& shard = broker_.shard(0);
  const std::vector<NodeId>& voters = shard.quorum().voters;
  return !voters.empty() &&
         std::ranges::all_of(voters, [&](NodeId voter) { return shard.cluster().nodes().contains(voter); });
}

}  // namespace kontiki::broker
