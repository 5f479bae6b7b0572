#include "broker/cluster/level_keeper.h"

#include "base/log.h"
#include "broker/cluster/cluster_node.h"
#include "broker/cluster/controller.h"
#include "broker/cluster/metadata_members.h"
#include "broker/shard/shard_context.h"

#include <algorithm>
#include <vector>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kLookEveryUs = 1'000'000;
constexpr std::int64_t kLookInNewClusterUs = 10'000;  // clients wait
constexpr std::int64_t kRaiseTimeoutUs = 5'000'000;

}  // namespace

void LevelKeeper::look_later() {
  broker_.shard(0).deadlines().after(is_cluster_new() ? kLookInNewClusterUs : kLookEveryUs,
                                     [this] { look(); });
}

void LevelKeeper::look() {
  const metadata::Cluster& cluster = broker_.shard(0).cluster();
  const std::uint32_t own = broker_.options().known_level;
  if (cluster.level() >= own && !is_cluster_new()) return;  // for good
  // The registration stands in the log after all that was committed before, a cluster id included.
  if (!broker_.controller().replica().is_leader() || !broker_.controller().registered()) {
    leads_since_us_.reset();
    return look_later();
  }
  if (!leads_since_us_) leads_since_us_ = broker_.clock().monotonic_us();
  if (!are_all_registered() && !is_wait_over()) return look_later();
  lowest_ = own;
  is_one_silent_ = false;
  open_ = cluster.nodes().size();
  // Also those that do not answer: they come back with whatever version they have.
  for (const auto& [id, node] : cluster.nodes()) {
    if (id == broker_.options().node_id)
      answered(own);
    else
      ask_broker(broker_.shard(0), id, LevelCall{}, [this](const CallResult<LevelCall>& level) {
        if (!level && level.error() == CallStatus::kNoAnswer) return answered(std::nullopt);
        answered(level.value_or(0));
      });
  }
}

void LevelKeeper::answered(std::optional<std::uint32_t> level) {
  lowest_ = std::min(lowest_, level.value_or(0));
  is_one_silent_ |= !level;
  if (--open_ > 0) return;
  if (lowest_ > broker_.shard(0).cluster().level()) return raise();
  if (is_cluster_new() && (!is_one_silent_ || is_wait_over())) return name_cluster();
  look_later();
}

void LevelKeeper::raise() {
  broker_.shard(0).submit(metadata::RaiseLevel{lowest_}, kRaiseTimeoutUs, [this](const SubmitResult& result) {
    if (!result || result->error != metadata::Error::kNone) return look_later();
    if (is_cluster_new()) return name_cluster();
    log(LogLevel::kInfo, "Feature level {} is active.", lowest_);
    look_later();
  });
}

void LevelKeeper::name_cluster() {
  ShardContext& shard = broker_.shard(0);
  shard.submit(metadata::SetClusterId{Uuid::random(shard.prng())}, kRaiseTimeoutUs,
               [this](const SubmitResult&) { look_later(); });
}

bool LevelKeeper::is_cluster_new() const {
  return broker_.shard(0).cluster().cluster_id().is_zero();
}

bool LevelKeeper::is_wait_over() const {
  return is_cluster_new() && broker_.clock().monotonic_us() - *leads_since_us_ >= kFounderWaitUs;
}

// The founders of a new cluster are its seeds, and the brokers that have come to join it meanwhile.
bool LevelKeeper::are_all_registered() const {
  const ShardContext& shard = broker_.shard(0);
  const auto is_registered = [&](NodeId broker) { return shard.cluster().nodes().contains(broker); };
  const std::vector<NodeId>& voters = shard.quorum().voters;
  return !voters.empty() && std::ranges::all_of(voters, is_registered) &&
         (!is_cluster_new() || std::ranges::all_of(broker_.node().alive(), is_registered));
}

void serve(ShardContext& at, LevelCall, CallDone<LevelCall> done) {
  // At level 0 a broker answers as the releases do that have no levels.
  if (at.options().known_level == 0) return done(unexpected(CallStatus::kNotUnderstood));
  done(at.options().known_level);
}

}  // namespace kontiki::broker
