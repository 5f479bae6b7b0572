#include "broker/cluster/level_keeper.h"

#include "base/log.h"
#include "broker/cluster/cluster_node.h"
#include "broker/cluster/controller.h"
#include "broker/cluster/links/silences.h"
#include "broker/cluster/placement/metadata_members.h"
#include "broker/shard/shard_context.h"

#include <algorithm>
#include <set>
#include <utility>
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

// A broker that has gone may return with another version.
void LevelKeeper::nodes_changed() {
  const std::vector<NodeId> alive = broker_.node().alive();
  for (auto& [id, offered] : offers_)
    if (id != broker_.options().node_id && std::ranges::count(alive, id) == 0) offered.reset();
}

void LevelKeeper::look() {
  // The registration stands in the log after all that was committed before, a cluster id included.
  const bool is_registered = broker_.controller().registered();
  const bool is_up_to_date = is_registered && !is_cluster_new();
  if (is_up_to_date) log_level();
  if (is_up_to_date && broker_.shard(0).cluster().level() >= metadata::kLevelMax) return;  // for good
  if (!broker_.controller().replica().is_leader() || !is_registered) {
    leads_since_us_.reset();
    return is_up_to_date ? ask_all(false) : look_later();
  }
  if (!leads_since_us_) leads_since_us_ = broker_.clock().monotonic_us();
  if (!are_all_registered() && !is_wait_over()) return look_later();
  ask_all(true);
}

void LevelKeeper::ask_all(bool may_raise) {
  ShardContext& shard = broker_.shard(0);
  std::set<NodeId> nodes;
  for (const auto& [id, node] : shard.cluster().nodes())
    if (id == shard.self() || !broker_.silences().is_gone(id)) nodes.insert(id);
  std::erase_if(offers_, [&](const auto& offer) { return !nodes.contains(offer.first); });
  may_raise_ = may_raise;
  lowest_ = broker_.options().known_level;
  is_one_silent_ = false;
  open_ = nodes.size();
  // Also those that do not answer: they come back with whatever version they have.
  for (const NodeId id : nodes)
    ask_broker(shard, id, LevelCall{}, [this, asked = id](const CallResult<LevelCall>& level) {
      if (!level && level.error() == CallStatus::kNoAnswer) return answered(asked, std::nullopt);
      answered(asked, level.value_or(0));
    });
}

void LevelKeeper::answered(NodeId broker, std::optional<std::uint32_t> level) {
  offers_[broker] = level;
  lowest_ = std::min(lowest_, level.value_or(0));
  is_one_silent_ |= !level;
  if (--open_ > 0) return;
  if (!is_cluster_new()) log_holders();
  if (!may_raise_) return look_later();
  if (lowest_ > broker_.shard(0).cluster().level()) return raise();
  if (is_cluster_new() && (!is_one_silent_ || is_wait_over())) return name_cluster();
  look_later();
}

void LevelKeeper::raise() {
  broker_.shard(0).submit(metadata::RaiseLevel{lowest_}, kRaiseTimeoutUs, [this](const SubmitResult& result) {
    if (!result || result->error != metadata::Error::kNone) return look_later();
    if (is_cluster_new()) return name_cluster();
    log_level();
    look_later();
  });
}

std::vector<metadata::LevelHolder> LevelKeeper::holders() const {
  std::vector<metadata::LevelHolder> found;
  const std::uint32_t level = broker_.shard(0).cluster().level();
  if (level >= metadata::kLevelMax) return found;
  for (const auto& [broker, offered] : offers_)
    if (offered.value_or(0) <= level) found.push_back({broker, offered});
  return found;
}

void LevelKeeper::log_level() {
  const std::uint32_t level = broker_.shard(0).cluster().level();
  const auto before = std::exchange(seen_level_, level);
  const std::uint32_t own = broker_.options().known_level;
  if (before == level) return;
  for (std::uint32_t reached = before.value_or(level) + 1; reached <= level; ++reached)
    log(LogLevel::kInfo, "Feature level {} is active. It brings {}.", reached,
        metadata::features_of_level(reached));
  if (own < level)
    log(LogLevel::kWarning,
        "{} turns nothing off: the cluster has feature level {} already, and a level never falls. Share groups and "
        "everything else up to that level stay on. Use --feature-level {} to keep the cluster at this level.",
        own == 0 ? "--share-groups false (--feature-level 0)" : fmt::format("--feature-level {}", own), level,
        level);
}

void LevelKeeper::log_holders() {
  const std::string text = metadata::describe_holders(holders());
  if (std::exchange(logged_holders_, text) == text || text.empty()) return;
  const std::uint32_t level = broker_.shard(0).cluster().level();
  log(LogLevel::kInfo, "The cluster stays at feature level {} of {}: {}. Level {} brings {}.", level,
      metadata::kLevelMax, text, level + 1, metadata::features_of_level(level + 1));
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
