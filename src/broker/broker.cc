#include "broker/broker.h"

#include "base/log.h"
#include "broker/cluster/clocks/known_time.h"
#include "broker/cluster/controller.h"
#include "broker/cluster/health/shared_settings.h"
#include "broker/cluster/health/stranded_logs.h"
#include "broker/cluster/identity.h"
#include "broker/cluster/mixed_copies.h"
#include "broker/peer_calls.h"
#include "metadata/seeds.h"
#include "multiraft/repair/settle_recovery.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kVoteWaitUsMax = 10'000'000;
constexpr std::int64_t kSendingAwayUsMax = 5'000'000;
constexpr std::int64_t kSendingAwayRoundUs = 50'000;

Problem storage_problem(const storage::Error& error) {
  switch (error.code) {
    case storage::ErrorCode::kFormat:
      return {Reason::kDataMismatch, error.message};
    case storage::ErrorCode::kNoSpace:
      return {Reason::kDiskFull, error.message};
    case storage::ErrorCode::kIo:
    case storage::ErrorCode::kNotCached:  // not when a store is opened
      return {Reason::kDiskFailed, error.message};
    case storage::ErrorCode::kNotFound:
    case storage::ErrorCode::kDamaged:
    case storage::ErrorCode::kUnreadable:
      return {Reason::kDataDamaged, error.message};
  }
  return {Reason::kDataDamaged, error.message};
}

Problem listen_problem(const char* flag, const env::Address& address, env::NetworkError error) {
  const bool in_use = error == env::NetworkError::kAddressInUse;
  const bool is_wrong = error == env::NetworkError::kBadAddress || error == env::NetworkError::kNotLocal;
  const Reason reason = is_wrong ? Reason::kUsage : Reason::kPortInUse;
  const char* advice = in_use ? " Stop the program that uses it, or choose another port." : "";
  if (error == env::NetworkError::kNotLocal)
    advice =
        " Give a host name instead: for one that stands for another machine, it listens on all addresses.";
  return {reason,
          fmt::format("Cannot listen on {} {}: {}.{}", flag, address.text(), env::to_string(error), advice)};
}

// Who this node is among the seeds, and who the others are.
Result<metadata::Seeds, Problem> apply_seeds(BrokerOptions& options) {
  std::string list;
  for (const env::Address& seed : options.seeds) list += (list.empty() ? "" : ",") + seed.text();
  auto seeds = metadata::Seeds::parse(list);
  if (!seeds) return unexpected(Problem{Reason::kUsage, seeds.error()});
  const std::int32_t slot = seeds->slot_of(options.peer.text());
  multiraft::NodeOptions& node = options.node;
  node.self = options.node_id;
  node.self_slot = slot == metadata::kNoSlot ? node.self : metadata::Seeds::member(slot);
  if (!options.is_alone) node.listen = options.peer;
  node.seeds_hash = seeds->hash();
  node.peers.clear();
  node.contacts = options.seeds;
  std::erase(node.contacts, options.peer);
  for (const env::Address& seed : options.seeds) {
    const std::int32_t other = seeds->slot_of(seed.text());
    if (other != slot) node.peers.push_back({metadata::Seeds::member(other), seed});
  }
  return std::move(*seeds);
}

bool has_company(const multiraft::Roster& roster, NodeId self) {
  return std::ranges::any_of(roster.members, [&](const auto& one) { return one.broker != self; });
}

bool is_only_founder(const multiraft::NodeOptions& node) {
  return node.roster->seeds == 1 && node.self_slot != node.self;
}

// The roster of the folder takes the place of the flags. The value is the role that claim_folder() has to check.
std::uint16_t apply_roster(BrokerOptions& options, const multiraft::SharedRoster& roster) {
  multiraft::NodeOptions& node = options.node;
  const auto by_flags =
      node.self_slot == node.self ? kJoined : static_cast<std::uint16_t>(options.seeds.size());
  if (roster == nullptr) return by_flags;
  node.roster = roster;
  node.self_slot = roster->slot_for(node.self, options.peer);
  node.seeds_hash = roster->seeds_hash;
  node.peers.clear();
  // Single brokers that are given each other's addresses would stay separate clusters, and nobody would notice.
  const bool was_always_alone =
      is_only_founder(node) && !has_company(*roster, node.self) &&
      std::ranges::none_of(roster->retired, [](const auto& one) { return one.is_removed; });
  return was_always_alone ? by_flags : kAnySeeds;
}

Result<void, Problem> check_company(const BrokerOptions& options) {
  const multiraft::NodeOptions& node = options.node;
  if (!options.is_alone || node.roster == nullptr || is_only_founder(node) ||
      !has_company(*node.roster, node.self))
    return {};
  return unexpected(
      Problem{Reason::kDataMismatch,
              fmt::format("The data folder {} belongs to a cluster with other brokers. Start it with "
                          "--peer, and with --join and the address of any of them.",
                          options.data_dir)});
}

}  // namespace

Broker::Broker(env::Clock& clock, env::Disk& disk, BrokerOptions options)
    : ClusterNode(clock, disk, std::move(options)),
      quota_(options_.limits.connections_max, options_.limits.connections_per_host_max) {
  // No two starts may draw the same tokens and ids: the log would take a new command for an old one's
  // repetition.
  Prng mixed(options_.seed ^ static_cast<std::uint64_t>(clock.wall_ms()) * 0x9E3779B97F4A7C15ull);
  options_.seed = mixed.next() ^ static_cast<std::uint64_t>(clock.monotonic_us()) ^
                  static_cast<std::uint64_t>(options_.node_id.value) << 32;
}

Broker::~Broker() = default;

Result<std::unique_ptr<Broker>, Problem> Broker::start(env::Clock& clock, env::Disk& disk,
                                                       env::Network& network,
                                                       std::vector<env::Executor*> executors,
                                                       BrokerOptions options, ClientNetworks clients) {
  CHECK(!executors.empty());
  std::unique_ptr<Broker> broker(new Broker(clock, disk, std::move(options)));
  broker->new_peer_network_ = std::move(clients.new_for_peers);
  if (!broker->new_peer_network_)
    broker->new_peer_network_ = [&network] {
      return std::shared_ptr<env::Network>(&network, [](env::Network*) {});
    };
  if (auto opened = broker->open(network, executors); !opened) return unexpected(opened.error());
  if (auto created = broker->create_metadata_replica(); !created) return unexpected(created.error());
  if (auto started = broker->node_->start(); !started)
    return unexpected(listen_problem("--peer", broker->options_.peer, started.error()));
  using metadata::Listener;
  const env::Address& kafka = broker->options_.kafka;
  auto main =
      broker->listen(clients.main == nullptr ? network : *clients.main, kafka, executors, Listener::kMain);
  if (!main) return unexpected(listen_problem("--kafka", kafka, main.error()));
  broker->listener_ = std::move(*main);
  if (const auto& external = broker->options_.external) {
    auto second = broker->listen(clients.external == nullptr ? network : *clients.external, *external,
                                 executors, Listener::kExternal);
    if (!second) return unexpected(listen_problem("--external", *external, second.error()));
    broker->external_listener_ = std::move(*second);
  }
  broker->begin();
  return broker;
}

Result<void, Problem> Broker::open(env::Network& network, std::vector<env::Executor*> executors) {
  auto seeds = apply_seeds(options_);
  if (!seeds) return unexpected(seeds.error());
  seeds_ = std::move(*seeds);
  if (auto settled = multiraft::settle_recovery(disk_, options_.data_dir); !settled)
    return unexpected(storage_problem(settled.error()));
  known_cluster_ = read_known_cluster(disk_, options_.data_dir);
  const std::uint16_t role = apply_roster(options_, known_cluster_.roster);
  const Identity wanted{
      .node_id = options_.node_id, .shards = static_cast<std::uint16_t>(executors.size()), .seeds = role};
  const auto identity = claim_folder(disk_, options_.data_dir, wanted, Prng(options_.seed));
  if (!identity) return unexpected(Problem{identity.error().reason, identity.error().message});
  if (auto checked = check_company(options_); !checked) return checked;
  identity_ = *identity;
  folder_age_.open(identity_.incarnation);
  options_.node.known_time_ms = read_known_time(disk_, options_.data_dir, kSettledTimeName);
  clock_watch_.open();
  options_.node.incarnation = identity->incarnation;
  options_.node.cluster_id = known_cluster_.id;
  options_.node.joined = known_cluster_.joined;
  options_.node.dir = options_.data_dir;
  options_.node.seed = options_.seed;

  if (const auto space = disk_.space(options_.data_dir))
    fit_logs(options_.node, executors.size(), space->total_bytes);
  auto node = multiraft::Node::open(clock_, disk_, network, std::move(executors), options_.node, *this);
  if (!node) return unexpected(storage_problem(node.error()));
  node_ = std::move(*node);
  if (options_.accept_old_copy) {
    log(LogLevel::kWarning,
        "Each start with --accept-old-copy may skip offsets and ids, and abort open transactions. Remove the setting once all brokers are ready.");
    for (std::size_t i = 0; i < node_->shard_count(); ++i)
      node_->shard(i).accept_old_copy(
          [this] { shards_[0]->executor().post([this] { report_mixed_copies(*shards_[0]); }); });
  }
  controller_ = std::make_unique<Controller>(*this);
  for (std::size_t i = 0; i < node_->shard_count(); ++i)
    shards_.push_back(owned_shards_.emplace_back(std::make_unique<ShardBroker>(*this, quota_, i)).get());
  return {};
}

Result<void, Problem> Broker::create_metadata_replica() {
  using multiraft::Origin;
  const bool may_found = options_.node.may_found && !joins() && known_cluster_.roster == nullptr;
  auto replica = node_->shard(0).create_replica(kMetadataLog, options_.node.self_slot,
                                                metadata::Seeds::configuration(founders()), *controller_,
                                                may_found ? Origin::kFounding : Origin::kLost);
  if (!replica) {
    Problem problem = storage_problem(replica.error());
    problem.message = "The cluster's metadata on this broker cannot be used: " + problem.message;
    return unexpected(std::move(problem));
  }
  controller_->set_replica(*replica);
  (*replica)->set_segment_bytes(options_.state_log_bytes / 4);
  (*replica)->set_retention({.bytes = static_cast<std::int64_t>(options_.state_log_bytes), .time_ms = -1});
  if (!joins() || options_.is_alone) node_->founding().begin(kMetadataLog);
  if (options_.is_alone) (*replica)->campaign();
  return {};
}

Result<std::unique_ptr<env::Listener>, env::NetworkError> Broker::listen(
    env::Network& network, const env::Address& address, std::vector<env::Executor*> executors,
    metadata::Listener listener) {
  return network.listen(address, std::move(executors),
                        [this, listener](std::size_t shard, std::unique_ptr<env::Connection> connection) {
                          owned_shards_[shard]->connections().accept(std::move(connection), {listener});
                        });
}

void Broker::begin() {
  const env::Address advertised = options_.advertised.value_or(kafka_address());
  std::optional<metadata::Endpoint> external;
  if (const auto bound = external_address()) {
    const env::Address told = options_.external_advertised.value_or(*bound);
    external = {told.host, told.port};
  }
  const metadata::Node self{.id = options_.node_id,
                            .incarnation = node_->incarnation(),
                            .host = advertised.host,
                            .port = advertised.port,
                            .peer_address = options_.peer.text(),
                            .seed_slot = metadata::Seeds::slot(options_.node.self_slot),
                            .rack = options_.rack,
                            .first_log_id = {},
                            .external = external};
  for (auto& shard : owned_shards_) shard->executor().post([&shard = *shard] { shard.begin(); });
  shards_[0]->executor().post([this, self] {
    clock_watch_.begin();
    recall_mixed_copies(*shards_[0]);
    folder_age_.begin();
    controller_->begin(self);
  });
  shards_[0]->executor().post([this] {
    disk_watch_.begin();
    status_board_.on_round([this] { silences_.look(); });
    status_board_.on_round([this] { controller_->take_in(); });
    status_board_.on_round([this] { healer_.look(); });
    status_board_.on_round([this] {
      const std::vector<NodeId> full = status_board_.others_with(FindingKind::kStateFull);
      if (!full.empty() || shards_[0]->state_budget().knows_of_shortage())
        on_all_shards([full](ShardBroker& at) { at.follow_state_shortage(full); });
    });
    status_board_.on_round([this, stranded = StrandedLogs()]() mutable { stranded.look(*shards_[0]); });
    status_board_.on_round([this, settings = SettingsWatch()]() mutable { settings.look(*shards_[0]); });
    status_board_.on_round([this] {
      ShardBroker& first = *owned_shards_[0];
      first.note_own_settings();
      if (first.has_old_cluster_values()) on_all_shards([](ShardBroker& at) { at.refresh_settings(); });
      if (ExpiryGate::follows_metadata(first))
        on_all_shards([](ShardBroker& at) { at.expiry_gate().renew(); });
    });
    status_board_.begin();
  });
  shards_[0]->executor().post([this] { level_keeper_.begin(); });
  shards_[0]->executor().post([this] { link_watch_.begin(); });
}

void Broker::on_all_shards(const std::function<void(ShardBroker&)>& task) {
  for (const auto& shard : owned_shards_)
    shards_[0]->to_shard(shard->number(), [task, &at = *shard](ShardContext&) { task(at); });
}

void Broker::stop(env::Task done) {
  CHECK(!std::exchange(stopping_, true), "a broker is stopped once");
  await_vote_handed_over(clock_.monotonic_us() + kVoteWaitUsMax, [this, done = std::move(done)]() mutable {
    if (options_.rack.empty()) return shut_down(std::move(done));
    send_consumers_away(clock_.monotonic_us() + kSendingAwayUsMax,
                        [this, done = std::move(done)]() mutable { shut_down(std::move(done)); });
  });
}

// A drained broker may never start again.
void Broker::await_vote_handed_over(std::int64_t latest_us, env::Task then) {
  if (!controller_->has_vote_to_hand_over()) return then();
  if (clock_.monotonic_us() >= latest_us) {
    log(LogLevel::kWarning,
        "This broker is drained, but still votes on the cluster's metadata. The other brokers have no majority without "
        "it. Start it again, and run `kontiki cluster drain {}` before you stop it.",
        options_.node_id.value);
    return then();
  }
  shards_[0]->deadlines().after(Controller::kRetryUs, [this, latest_us, then = std::move(then)]() mutable {
    await_vote_handed_over(latest_us, std::move(then));
  });
}

// Some clients stay with a follower that is gone, and leave it only when one of its answers names the leader.
void Broker::send_consumers_away(std::int64_t latest_us, env::Task then) {
  struct Round {
    std::size_t open = 0;
    bool are_gone = true;
    env::Task then;
  };
  auto round = std::make_shared<Round>(Round{shards_.size(), true, std::move(then)});  // used on shard 0 only
  on_all_shards([this, round, latest_us](ShardBroker& at) {
    at.post_to_shard(0, [this, round, latest_us, are_gone = at.send_consumers_away()](ShardContext& first) {
      round->are_gone = round->are_gone && are_gone;
      if (--round->open > 0) return;
      if (round->are_gone || clock_.monotonic_us() >= latest_us) return round->then();
      first.deadlines().after(kSendingAwayRoundUs, [this, round, latest_us] {
        send_consumers_away(latest_us, std::move(round->then));
      });
    });
  });
}

void Broker::shut_down(env::Task done) {
  listener_.reset();
  external_listener_.reset();
  controller_->stop();
  folder_age_.stop();
  disk_watch_.stop();
  on_all_shards([](ShardBroker& at) { at.stop(); });
  node_->close(std::move(done));
}

env::Address Broker::kafka_address() const {
  env::Address address = options_.kafka;
  if (listener_ != nullptr) address.port = listener_->address().port;
  return address;
}

std::optional<env::Address> Broker::external_address() const {
  if (external_listener_ == nullptr) return std::nullopt;
  return env::Address{options_.external->host, external_listener_->address().port};
}

bool Broker::ready() const {
  return !stopping_ && controller_->registered() && controller_->leader() != kNoNode && shards_open();
}

void Broker::set_users(const GivenUsers& users) {
  on_all_shards([users](ShardBroker& at) {
    at.set_given_users(users);
    at.follow_access();
  });
}

void Broker::set_live_settings(const BrokerOptions& options) {
  on_all_shards([options](ShardBroker& at) { at.set_process_options(options); });
}

void Broker::collect(std::move_only_function<void(Metrics)> done) {
  struct Sum {
    Metrics metrics;
    std::size_t open = 0;
    std::move_only_function<void(Metrics)> done;
  };
  auto sum = std::make_shared<Sum>();  // read and written on shard 0 only
  sum->open = shards_.size();
  sum->done = std::move(done);
  const metadata::Cluster& cluster = shards_[0]->cluster();
  sum->metrics.nodes_known = cluster.nodes().size();
  sum->metrics.nodes_alive = shards_[0]->alive().size();
  sum->metrics.clock_offset_ms = clock_watch_.offset_ms();
  sum->metrics.topics = cluster.topics().size();
  sum->metrics.partitions = cluster.partition_count();
  sum->metrics.feature_level = cluster.level();
  sum->metrics.feature_level_offered = options_.known_level;
  sum->metrics.healing = healer_.metrics();
  for (const auto& holder : level_keeper_.holders()) sum->metrics.level_holders.push_back(holder.broker);
  sum->metrics.is_disk_full = disk_watch_.room() != multiraft::DiskRoom::kEnough;
  sum->metrics.disk_floor_bytes = disk_watch_.floors().little_bytes;
  on_all_shards([sum](ShardBroker& at) {
    at.to_shard(0, [sum, of_shard = at.collect()](ShardContext&) {
      sum->metrics.add(of_shard);
      if (--sum->open == 0) sum->done(std::move(sum->metrics));
    });
  });
}

// ---- NodeEvents -----------------------------------------------------------------------------------------

void Broker::leadership_changed(std::size_t shard, const multiraft::Leadership& leadership) {
  if (shard >= owned_shards_.size()) return;
  if (leadership.log_id == kMetadataLog && shard == 0) controller_->nodes_changed();
  owned_shards_[shard]->leadership_changed(leadership);
}

void Broker::leadership_shared(const multiraft::Leadership& leadership) {
  elections_.led(leadership.log_id, leadership.leader);
}

void Broker::nodes_changed() {
  clock_watch_.nodes_changed();
  folder_age_.nodes_changed();
  link_watch_.nodes_changed();
  controller_->nodes_changed();
  level_keeper_.nodes_changed();
  silences_.nodes_changed();
}

void Broker::call(std::size_t shard, const Slice& request, Reply reply) {
  answer_peer_call(*shards_[shard], request, std::move(reply));
}

void Broker::relayed(std::size_t shard, std::unique_ptr<env::Connection> connection, std::string user,
                     std::vector<std::string> groups, std::string remote) {
  owned_shards_[shard]->connections().accept(
      std::move(connection),
      {.user = std::move(user), .groups = std::move(groups), .relayed_from = std::move(remote)});
}

}  // namespace kontiki::broker
