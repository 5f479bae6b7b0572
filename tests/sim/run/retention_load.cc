#include "sim/run/retention_load.h"

#include "broker/replicas/partition_host.h"

#include <fmt/format.h>

#include <algorithm>

namespace kontiki::sim {
namespace {

// The clocks of a run drift by a twentieth at most.
constexpr std::int64_t kDriftDivisor = 20;
constexpr std::int64_t kKeptForEver = -1;

Consumer::Options reader_options(int number) {
  return {.number = number,
          .topics = {RetentionLoad::kTopics.begin(), RetentionLoad::kTopics.end()},
          .max_wait_ms = 500};
}

std::int64_t retention_by(const metadata::Configs& configs, std::int64_t flag_ms) {
  if (const auto policy = configs.find("cleanup.policy");
      policy != configs.end() && policy->second == "compact")
    return kKeptForEver;
  const auto retention = configs.find("retention.ms");
  return retention == configs.end() ? flag_ms : std::stoll(retention->second);
}

}  // namespace

RetentionLoad::RetentionLoad(Simulation& sim, BrokerCluster& cluster, const Plan& plan, Watch& watch,
                             SimNode& host, const std::vector<env::Address>& bootstrap, std::uint64_t seed)
    : sim_(sim),
      cluster_(cluster),
      plan_(plan),
      watch_(watch),
      prng_(seed),
      follower_(host, bootstrap, prng_.next(), watch, reader_options(100)),
      rereader_(host, bootstrap, prng_.next(), watch, reader_options(101)) {
  for (const char* name : kTopics) ids_[name] = cluster_.metadata()->topic(name)->id;
  follower_.begin();
  rereader_.begin();
}

void RetentionLoad::operate_until(std::int64_t end_us) {
  const auto pause_us = static_cast<std::int64_t>(1 + prng_.below(4 * kSecond));
  if (sim_.now_us() + pause_us >= end_us) return;
  sim_.scheduler().after(pause_us, [this, end_us] {
    operate();
    operate_until(end_us);
  });
}

void RetentionLoad::operate() {
  if (prng_.chance(1, 2)) read_again();
  const std::size_t asked = prng_.below(plan_.nodes);
  if (!cluster_.runs(asked)) return;
  const std::string name = kTopics.at(prng_.below(kTopics.size()));
  metadata::SetTopicConfigs change{.id = ids_.at(name), .set = {}, .remove = {}};
  if (name == kCompacted && prng_.chance(1, 2)) {
    static constexpr std::array kPolicies{"delete", "compact", "compact,delete", "compact,delete"};
    change.set["cleanup.policy"] = kPolicies.at(prng_.below(kPolicies.size()));
  } else {
    static constexpr auto kTimes = std::to_array<std::int64_t>({kShortRetentionMs, 15'000, kLongRetentionMs});
    change.set["retention.ms"] = std::to_string(kTimes.at(prng_.below(kTimes.size())));
  }
  watch_.note(
      fmt::format("operator: {} gets {}={}", name, change.set.begin()->first, change.set.begin()->second));
  cluster_.node(asked).executor(0).post([this, asked, change] {
    if (cluster_.runs(asked)) cluster_.broker(asked).shard(0).submit(change, 5 * kSecond, [](const auto&) {});
  });
}

void RetentionLoad::read_settings(std::size_t node, std::size_t shard) {
  View& view = views_[{node, shard}];
  const metadata::Cluster& known = cluster_.broker(node).shard(shard).cluster();
  if (known.applied() < view.applied) return;
  view.applied = known.applied();
  RetentionByTopic& now = view.settings.emplace_back();
  for (const auto& [name, id] : ids_)
    if (const metadata::Topic* topic = known.topic(name))
      now[name] = retention_by(topic->configs, cluster_.default_retention_ms(node));
}

void RetentionLoad::notice_settings() {
  for (const auto& [place, view] : views_)
    if (const auto [node, shard] = place;
        cluster_.runs(node) && cluster_.broker(node).shard(shard).cluster().applied() > view.applied)
      read_settings(node, shard);
}

// Each setting that the shard has had since the last sample counts until now, if the node may have had a replica.
void RetentionLoad::sample(std::size_t node, std::size_t shard) {
  if (cluster_.runs(node)) read_settings(node, shard);
  std::int64_t now_ms = SimClock::kWallStartMs + sim_.now_us() / 1000;
  if (!plan_.are_clocks_right())
    now_ms += ahead_ms_.value_or(watch_.expiry.ahead_ms()) + sim_.now_us() / 1000 / kDriftDivisor;
  View& view = views_[{node, shard}];
  const bool has_restarted = std::exchange(view.life, cluster_.life(node)) != cluster_.life(node);
  std::set<std::string> witnessed = std::exchange(view.hosted, {});
  for (const auto& [name, id] : ids_) {
    const auto group = cluster_.group(name, 0);
    const bool may_host = cluster_.runs(node) && (!group || cluster_.host(node, *group) != nullptr);
    if (may_host) view.hosted.insert(name);
    if (may_host || has_restarted) witnessed.insert(name);
  }
  std::vector<RetentionByTopic>& settings = view.settings;
  for (const RetentionByTopic& setting : settings)
    for (const auto& [name, retention_ms] : setting)
      if (retention_ms != kKeptForEver && witnessed.contains(name))
        watch_.retained.expires(ids_.at(name), node, now_ms - retention_ms);
  if (!settings.empty()) settings.erase(settings.begin(), settings.end() - 1);
}

void RetentionLoad::sample() {
  for (std::size_t node = 0; node < plan_.nodes; ++node)
    for (std::size_t shard = 0; shard < plan_.shards; ++shard) sample(node, shard);
  for (const auto& [name, id] : ids_)
    if (const broker::PartitionHost* host = leader_of(name))
      watch_.retained.starts_at({id, 0}, host->log_start());
  watch_.judge("retained records", watch_.retained.check_starts());
}

broker::PartitionHost* RetentionLoad::leader_of(const std::string& topic) {
  const auto id = cluster_.group(topic, 0);
  if (!id) return nullptr;
  const auto leader = cluster_.leader(*id);
  return leader ? cluster_.host(*leader, *id) : nullptr;
}

std::string RetentionLoad::what_is_unread() {
  for (const auto& [name, id] : ids_) {
    const broker::PartitionHost* host = leader_of(name);
    if (host == nullptr) return name + " has no leader";
    const Offset end = host->partition().high_watermark();
    for (const Consumer* consumer : {&follower_, &rereader_})
      if (consumer->position({id, 0}) < end)
        return fmt::format("{} is read up to {} of {}", name, consumer->position({id, 0}).value, end.value);
  }
  return {};
}

}  // namespace kontiki::sim
