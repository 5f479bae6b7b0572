#include "sim/mirroring/site.h"

#include "mirror/puller.h"

#include <fmt/format.h>

#include <utility>

namespace kontiki::sim::mirroring {
namespace {

BrokerCluster::Options draw_site(const std::string& prefix, Prng& prng) {
  BrokerCluster::Options options;
  options.prefix = prefix;
  options.nodes = prng.chance(3, 4) ? 3 : 1;
  options.shards = 1 + prng.below(2);
  options.seed = prng.below(1u << 30);
  options.limits.waiting_jobs_in_memory = prng.chance(1, 2) ? 4 : 1024;
  options.limits.page_ahead_ms = 50;
  multiraft::NodeOptions& node = options.node;
  node.storage.wal_file_bytes = prng.chance(1, 2) ? 16u << 10 : 256u << 10;
  node.storage.wal_bytes_max = node.storage.wal_file_bytes * 3;
  node.storage.retention_rest_ms = 1'000;
  node.uncommitted_bytes_max = prng.chance(1, 2) ? 4u << 10 : 1u << 20;
  node.snapshot_bytes = prng.chance(1, 2) ? 4u << 10 : 64u << 20;
  node.tick_us = 50'000;
  node.clock_window_ms = 10'000;
  return options;
}

}  // namespace

Site::Site(Simulation& sim, Trace& trace, const std::string& prefix, std::uint64_t seed)
    : sim_(sim),
      trace_(trace),
      prng_(seed),
      cluster_(sim, draw_site(prefix, prng_)),
      pullers_(cluster_.size()),
      is_paused_(cluster_.size()) {}

Site::~Site() {
  for (std::size_t i = 0; i < cluster_.size(); ++i) take_down(i, false);
}

std::vector<env::Address> Site::addresses() const {
  std::vector<env::Address> all;
  for (std::size_t i = 0; i < cluster_.size(); ++i) all.push_back({cluster_.host_name(i), 9092});
  return all;
}

bool Site::is_ready() {
  for (std::size_t i = 0; i < cluster_.size(); ++i) {
    if (!cluster_.runs(i) || !cluster_.broker(i).ready()) return false;
    const broker::ShardBroker& shard = cluster_.broker(i).shard(0);
    if (shard.alive().size() < cluster_.size() || shard.quorum().voters.size() < cluster_.size())
      return false;
  }
  for (const auto& [name, topic] : cluster_.metadata()->topics())
    for (const metadata::PartitionInfo& partition : topic.partitions)
      if (!cluster_.leader(partition.log_id)) return false;
  return true;
}

void Site::start(std::size_t i) {
  if (cluster_.runs(i)) return;
  trace_.note("start " + cluster_.host_name(i));
  SimNode& node = cluster_.node(i);
  node.disk().set_cold(1, 4);
  const auto started = cluster_.try_start(i);
  if (!started) fatal(started.error().reason, started.error().message);
  pullers_[i] = std::make_unique<mirror::Puller>(node.executor(0), node.clock(), node.network(),
                                                 node.network(), cluster_.broker(i));
}

// The tasks go first, then the puller, and then the broker that it uses.
void Site::take_down(std::size_t i, bool loses_power) {
  if (!cluster_.runs(i)) return;
  trace_.note((loses_power ? "power off " : "crash ") + cluster_.host_name(i));
  SimNode& node = cluster_.node(i);
  if (is_paused_[i]) node.resume();
  is_paused_[i] = false;
  loses_power ? node.power_off() : node.crash();
  pullers_[i].reset();
  cluster_.forget(i);
}

void Site::later(env::Task task) {
  sim_.scheduler().after(static_cast<std::int64_t>(100'000 + prng_.below(3 * kSecond)),
                         [this, era = era_, end = std::move(task)]() mutable {
                           if (era == era_) end();
                         });
}

void Site::cut_for_a_while(const std::string& a, const std::string& b) {
  trace_.note(fmt::format("cut {} from {}", a, b));
  sim_.network().cut(a, b);
  later([this, a, b] { sim_.network().heal(a, b); });
}

void Site::strike(Site& other) {
  ++faults_;
  const std::size_t victim = prng_.below(cluster_.size());
  const std::string host = cluster_.host_name(victim);
  const std::uint64_t kind = prng_.below(12);
  if (kind < 5) {
    take_down(victim, kind < 2);
    later([this, victim] { start(victim); });
  } else if (kind == 5) {
    for (std::size_t i = 0; i < cluster_.size(); ++i) {
      take_down(i, true);
      later([this, i] { start(i); });
    }
  } else if (kind < 8) {
    // Its puller and its clients still reach it, so it may go on as a leader that was replaced.
    for (std::size_t i = 0; i < cluster_.size(); ++i)
      if (i != victim) cut_for_a_while(host, cluster_.host_name(i));
  } else if (kind == 8) {
    for (const env::Address& address : other.addresses()) cut_for_a_while(host, address.host);
  } else if (kind == 9) {
    trace_.note("break the connections of " + host + " to the other site");
    for (const env::Address& address : other.addresses())
      sim_.network().break_connections(host, address.host);
  } else if (cluster_.runs(victim) && !is_paused_[victim]) {
    trace_.note("pause " + host);
    cluster_.node(victim).pause();
    is_paused_[victim] = true;
    later([this, victim] {
      if (is_paused_[victim]) cluster_.node(victim).resume();
      is_paused_[victim] = false;
    });
  }
}

void Site::power_off() {
  ++era_;
  for (std::size_t i = 0; i < cluster_.size(); ++i) take_down(i, true);
}

void Site::heal() {
  ++era_;
  for (std::size_t i = 0; i < cluster_.size(); ++i) {
    if (is_paused_[i]) cluster_.node(i).resume();
    is_paused_[i] = false;
    start(i);
  }
}

}  // namespace kontiki::sim::mirroring
