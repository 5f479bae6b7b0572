#include "broker/cluster/level_keeper.h"

#include "base/log.h"
#include "broker/cluster/cluster_node.h"
#include "broker/cluster/controller.h"
#include "broker/cluster/level_call.h"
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
constexpr std::int64_t kLookWhileClientsWaitUs = 10'000;
constexpr std::int64_t kRaiseTimeoutUs = 5'000'000;

}  // namespace

void LevelKeeper::look_later() {
  broker_.shard(0).deadlines().after(do_clients_wait() ? kLookWhileClientsWaitUs : kLookEveryUs,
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
    ask_level(shard, id, [this, id](std::optional<std::uint32_t> level) { answered(id, level); });
}

void LevelKeeper::answered(NodeId broker, std::optional<std::uint32_t> level) {
  offers_[broker] = level;
  lowest_ = std::min(lowest_, level.value_or(metadata::kLevelMin));
  is_one_silent_ |= !level;
  if (--open_ > 0) return;
  if (!is_cluster_new()) log_holders();
  const bool awaits_one = is_one_silent_ && do_clients_wait() && !is_wait_over();
  if (!may_raise_ || awaits_one) return look_later();
  if (lowest_ > broker_.shard(0).cluster().level()) return raise();
  if (is_cluster_new()) return name_cluster();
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
  if (before) log(LogLevel::kInfo, "Feature level {} is active.", level);
  if (own < level)
    log(LogLevel::kWarning,
        "--feature-level {} has no effect: the cluster has level {} already, and a level never falls.", own,
        level);
}

void LevelKeeper::log_holders() {
  const std::string text = metadata::describe_holders(holders());
  if (std::exchange(logged_holders_, text) == text || text.empty()) return;
  const std::uint32_t level = broker_.shard(0).cluster().level();
  if (!is_below_min())
    return log(LogLevel::kInfo, "The cluster stays at feature level {} of {}: {}.", level,
               metadata::kLevelMax, text);
  log(LogLevel::kWarning,
      "This broker serves no clients before the cluster rises from feature level {} to {}: {}. If all running brokers "
      "have this version, the level rises within {} s. Otherwise upgrade them, or start the missing brokers.",
      level, metadata::kLevelMin, text, kFounderWaitUs / 1'000'000);
}

void LevelKeeper::name_cluster() {
  ShardContext& shard = broker_.shard(0);
  shard.submit(metadata::SetClusterId{Uuid::random(shard.prng())}, kRaiseTimeoutUs,
               [this](const SubmitResult&) { look_later(); });
}

bool LevelKeeper::is_cluster_new() const {
  return broker_.shard(0).cluster().cluster_id().is_zero();
}

bool LevelKeeper::is_below_min() const {
  return broker_.shard(0).cluster().level() < metadata::kLevelMin;
}

bool LevelKeeper::is_wait_over() const {
  return do_clients_wait() && broker_.clock().monotonic_us() - *leads_since_us_ >= kFounderWaitUs;
}

// The founders of a new cluster are its seeds, and the brokers that have come to join it meanwhile.
bool LevelKeeper::are_all_registered() const {
  const ShardContext& shard = broker_.shard(0);
  const auto is_registered = [&](NodeId broker) { return shard.cluster().nodes().contains(broker); };
  const std::vector<NodeId>& voters = shard.quorum().voters;
  return !voters.empty() && std::ranges::all_of(voters, is_registered) &&
         (!is_cluster_new() || std::ranges::all_of(broker_.node().alive(), is_registered));
}

}  // namespace kontiki::broker
