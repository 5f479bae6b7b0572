#include "sim/cluster/broker_cluster.h"

#include "broker/replicas/command_host.h"
#include "broker/replicas/partition_host.h"
#include "sim/cluster/process_exit.h"

#include <utility>

namespace kontiki::sim {
namespace {
constexpr std::int32_t kIds[BrokerCluster::kNodesMax] = {7, 42, 11, 5, 103, 28, 9};
}

BrokerCluster::BrokerCluster(Simulation& sim, Options options)
    : options_(std::move(options)), sim_(sim), brokers_(options_.nodes), lives_(options_.nodes) {
  CHECK(options_.nodes >= 1 && options_.nodes <= kNodesMax);
  for (std::size_t i = 0; i < size(); ++i) nodes_.push_back(&sim_.add_node(host_name(i), options_.shards));
}

BrokerCluster::~BrokerCluster() {
  end_twin();
  for (std::size_t i = 0; i < size(); ++i)
    if (runs(i)) crash(i);
}

NodeId BrokerCluster::node_id(std::size_t i) {
  return NodeId(kIds[i]);
}

NodeId BrokerCluster::id(std::size_t i) const {
  return NodeId(kIds[i] + 1000 * replacements_.at(i));
}

env::Address BrokerCluster::peer_of(std::size_t i) const {
  return {host_name(i), static_cast<std::uint16_t>(9093 + 10 * replacements_.at(i))};
}

std::optional<std::size_t> BrokerCluster::node_of(NodeId broker) const {
  for (std::size_t i = 0; i < size(); ++i)
    if (id(i) == broker) return i;
  return std::nullopt;
}

std::optional<std::size_t> BrokerCluster::number_of(NodeId id) {
  for (std::size_t i = 0; i < kNodesMax; ++i)
    if (kIds[i] == id.value) return i;
  return std::nullopt;
}

std::int64_t BrokerCluster::default_retention_ms(std::size_t i) const {
  static const std::int64_t usual_ms = broker::BrokerOptions().topic_defaults.retention_ms;
  return default_retention_ms_.at(i).value_or(usual_ms);
}

broker::BrokerOptions BrokerCluster::options_of(std::size_t i) const {
  broker::BrokerOptions options;
  options.node_id = id(i);
  options.data_dir = "/data";
  options.kafka = {host_name(i), 9092};
  options.peer = peer_of(i);
  for (std::size_t seed = 0; seed < seeds(); ++seed) options.seeds.push_back({host_name(seed), 9093});
  // The others may know only the address of its twin, so an only seed with an empty disk has to find them itself.
  const bool may_be_unknown = twin_node_ != nullptr && seeds() == 1 && i == 0;
  if (replacements_.at(i) > 0 || may_be_unknown) {  // it joins through the brokers that are there
    options.seeds.clear();
    for (std::size_t other = 0; other < size(); ++other)
      if (other != i) options.seeds.push_back(peer_of(other));
  }
  options.seed = options_.seed * 1000 + starts_;
  if (options_.racks != 0) options.rack = rack(i % options_.racks);
  options.limits = options_.limits;
  options.tier = options_.tier;
  options.topic_defaults.retention_ms = default_retention_ms(i);
  if (default_retention_ms_.at(i)) options.given_settings.emplace("log.retention.ms");
  options.users = options_.users;
  options.acls = options_.acls;
  options.access = options_.access;
  if (options_.external) {
    options.external = {host_name(i), 19092};
    options.external_advertised = {"outside-" + host_name(i), 19092};
    options.only_external_log_in = true;
  }
  options.is_alone = size() == 1;
  options.node = options_.node;
  options.node.may_found = !is_founded_;
  options.scrub_every_ms = options_.scrub_every_ms;
  options.erase_within_ms = options_.erase_within_ms;
  options.coordinators = 3;
  options.coordinator_replication = options.default_replication_factor = options_.replication;
  options.state_log_bytes = 16u << 10;
  options.groups.session_timeout_min_ms = 1'000;
  options.groups.initial_rebalance_delay_ms = 500;
  options.accept_old_copy = accept_old_copies_;
  if (i < options_.old_brokers && lives_[i] <= 1) options.known_level = options_.old_level;
  return options;
}

Result<void, broker::Problem> BrokerCluster::try_start(std::size_t i) {
  CHECK(!runs(i));
  SimNode& at = node(i);
  if (!at.running()) at.start();
  ++starts_;
  ++lives_[i];
  broker::BrokerOptions options = options_of(i);
  if (auto flags = next_flags_.extract(i)) {
    options.seeds = std::move(flags.mapped().seeds);
    options.node.may_found = flags.mapped().may_found;
  }
  if (next_edit_) std::exchange(next_edit_, nullptr)(options);
  broker::Problem problem{};
  try {
    auto started = broker::Broker::start(at.clock(), at.disk(), at.network(), at.executors(), options);
    if (started) {
      brokers_[i] = std::move(*started);
      return {};
    }
    problem = started.error();
  } catch (const ProcessExit& exit) {
    problem = {exit.reason, exit.message};
  }
  at.crash();
  return unexpected(std::move(problem));
}

void BrokerCluster::crash(std::size_t i) {
  node(i).crash();
  brokers_[i].reset();
}

void BrokerCluster::replace(std::size_t i) {
  crash(i);
  node(i).disk().wipe();
  ++replacements_.at(i);
}

void BrokerCluster::power_off(std::size_t i) {
  node(i).power_off();
  brokers_[i].reset();
}

void BrokerCluster::stop(std::size_t i, env::Task done) {
  brokers_[i]->stop(std::move(done));
}

bool BrokerCluster::step(std::int64_t limit_us, const std::function<void(const Exit&)>& exited) {
  Scheduler& scheduler = sim_.scheduler();
  try {
    return scheduler.step_until(limit_us);
  } catch (const ProcessExit& exit) {
    for (std::size_t i = 0; i < size(); ++i) {
      if (!runs(i) || !node(i).owns_stream(scheduler.current_stream())) continue;
      crash(i);
      exited({i, exit.reason, exit.message, false});
      return true;
    }
    CHECK(twin_ != nullptr && twin_node_->owns_stream(scheduler.current_stream()),
          "fatal() outside of every broker's tasks");
    end_twin();
  }
  return true;
}

bool BrokerCluster::all_ready() {
  for (std::size_t i = 0; i < size(); ++i)
    if (runs(i) && !broker(i).ready()) return false;
  return true;
}

const metadata::Cluster* BrokerCluster::metadata() {
  const metadata::Cluster* newest = nullptr;
  for (std::size_t i = 0; i < size(); ++i) {
    if (!runs(i)) continue;
    const metadata::Cluster& cluster = broker(i).shard(0).cluster();
    if (newest == nullptr || cluster.applied() > newest->applied()) newest = &cluster;
  }
  return newest;
}

std::optional<LogId> BrokerCluster::group(const std::string& topic, std::int32_t partition) {
  const metadata::Cluster* cluster = metadata();
  if (cluster == nullptr) return std::nullopt;
  const auto* info = cluster->partition(topic, partition);
  if (info == nullptr) return std::nullopt;
  return info->log_id;
}

multiraft::Replica* BrokerCluster::member(std::size_t i, LogId id) {
  if (!runs(i)) return nullptr;
  multiraft::Node& at = broker(i).node();
  return at.shard(at.shard_of(id)).find(id);
}

broker::ReplicaHost* BrokerCluster::replica(std::size_t i, LogId id) {
  if (!runs(i)) return nullptr;
  return broker(i).shard(broker(i).node().shard_of(id)).replicas().replica(id);
}

broker::CommandHost* BrokerCluster::coordinator(std::size_t i, LogId id) {
  if (!runs(i)) return nullptr;
  return broker(i).shard(broker(i).node().shard_of(id)).replicas().command_host(id);
}

broker::PartitionHost* BrokerCluster::host(std::size_t i, LogId id) {
  if (!runs(i)) return nullptr;
  return broker(i).shard(broker(i).node().shard_of(id)).host(id);
}

std::optional<std::size_t> BrokerCluster::leader(LogId id) {
  for (std::size_t i = 0; i < size(); ++i) {
    if (!runs(i) || !node(i).running()) continue;
    broker::PartitionHost* at = host(i, id);
    if (at != nullptr && at->serves()) return i;
    broker::CommandHost* coordinates = coordinator(i, id);
    if (coordinates != nullptr && coordinates->serves()) return i;
  }
  return std::nullopt;
}

}  // namespace kontiki::sim
