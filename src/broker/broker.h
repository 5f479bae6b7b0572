// Broker: one node of the cluster as a whole: the raft node, the metadata log's member, the Kafka listener
// and one ShardBroker per shard. Built and owned by the composition root (or a test), on top of the four
// interfaces of env/ and nothing else.
//
// start() is called before the executors run (or, in the simulator, between two of their tasks); everything
// else on shard 0's executor. Destroy it only when no executor runs its tasks any more.
#pragma once

#include "base/check.h"
#include "base/result.h"
#include "broker/cluster/clocks/clock_watch.h"
#include "broker/cluster/cluster_node.h"
#include "broker/cluster/folder_age.h"
#include "broker/cluster/health/disk_watch.h"
#include "broker/cluster/health/status_board.h"
#include "broker/cluster/level_keeper.h"
#include "broker/cluster/links/link_watch.h"
#include "broker/cluster/links/roll_call.h"
#include "broker/cluster/links/silences.h"
#include "broker/cluster/placement/elections.h"
#include "broker/cluster/placement/healer.h"
#include "broker/connections/connection_quota.h"
#include "broker/shard/metrics.h"
#include "broker/shard/options.h"
#include "broker/shard_broker.h"
#include "env/clock.h"
#include "env/disk.h"
#include "env/executor.h"
#include "env/network.h"

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace kontiki::broker {

// Why a broker cannot start: the process should print the message and exit with the reason's code.
struct Problem {
  Reason reason;
  std::string message;
};

// How clients come, where that is not the network of the brokers.
struct ClientNetworks {
  env::Network* main = nullptr;
  env::Network* external = nullptr;
  // See ClusterNode::new_peer_network(). Empty: it is the network of the brokers itself.
  std::function<std::shared_ptr<env::Network>()> new_for_peers = {};
};

class Broker final : public ClusterNode {
 public:
  // `executors`: one per shard, at least one. Everything given outlives the broker.
  static Result<std::unique_ptr<Broker>, Problem> start(env::Clock& clock, env::Disk& disk,
                                                        env::Network& network,
                                                        std::vector<env::Executor*> executors,
                                                        BrokerOptions options, ClientNetworks clients = {});
  ~Broker() override;

  // Sends the consumers of its rack back to the leaders, stops listening, closes the connections, moves what is
  // committed to its place on disk; then `done`, on shard 0. Once.
  void stop(env::Task done);

  // A leader of the metadata is known, this broker is registered and all its shards are open: clients can be
  // served.
  bool ready() const;
  void collect(std::move_only_function<void(Metrics)> done) override;
  // On shard 0: those of BrokerOptions::users, anew. A user that no longer exists loses its connections.
  void set_users(const GivenUsers& users);
  // On shard 0: takes the live settings of these options (shard/live_settings.h).
  void set_live_settings(const BrokerOptions& options);

  env::Address kafka_address() const override;
  std::optional<env::Address> external_address() const;  // likewise
  // Callers on shard 0 may use only shard 0's; the others are reached by to_shard.
  ShardBroker& shard(std::size_t number) { return *owned_shards_[number]; }

  // ClusterNode
  ClockWatch& clock_watch() override { return clock_watch_; }
  std::shared_ptr<env::Network> new_peer_network() override { return new_peer_network_(); }
  Controller& controller() override { return *controller_; }
  RollCall& roll_call() override { return roll_call_; }
  Silences& silences() override { return silences_; }
  Elections& elections() override { return elections_; }
  FolderAge& folder_age() override { return folder_age_; }
  DiskWatch& disk_watch() override { return disk_watch_; }
  StatusBoard& status_board() override { return status_board_; }
  LevelKeeper& level_keeper() override { return level_keeper_; }
  LinkWatch& link_watch() override { return link_watch_; }
  std::size_t client_count() const override { return quota_.size(); }

  // multiraft::NodeEvents
  void leadership_changed(std::size_t shard, const multiraft::Leadership& leadership) override;
  void leadership_shared(const multiraft::Leadership& leadership) override;
  void nodes_changed() override;
  void call(std::size_t shard, const Slice& request, Reply reply) override;
  void relayed(std::size_t shard, std::unique_ptr<env::Connection> connection, std::string user,
               std::vector<std::string> groups, std::string remote) override;

 private:
  Broker(env::Clock& clock, env::Disk& disk, BrokerOptions options);
  Result<void, Problem> open(env::Network& network, std::vector<env::Executor*> executors);
  Result<void, Problem> create_metadata_replica();
  Result<std::unique_ptr<env::Listener>, env::NetworkError> listen(env::Network& network,
                                                                   const env::Address& address,
                                                                   std::vector<env::Executor*> executors,
                                                                   metadata::Listener listener);
  void begin();
  void await_vote_handed_over(std::int64_t latest_us, env::Task then);
  void send_consumers_away(std::int64_t latest_us, env::Task then);
  void shut_down(env::Task done);
  // Runs task(shard) on each shard: at once on shard 0, later on the others.
  void on_all_shards(const std::function<void(ShardBroker&)>& task);

  std::unique_ptr<Controller> controller_;
  RollCall roll_call_{*this};
  Silences silences_{*this};
  Healer healer_{*this};
  Elections elections_{*this};
  ClockWatch clock_watch_{*this};
  FolderAge folder_age_{*this};
  DiskWatch disk_watch_{*this};
  StatusBoard status_board_{*this};
  LevelKeeper level_keeper_{*this};
  LinkWatch link_watch_{*this};
  ConnectionQuota quota_;
  std::function<std::shared_ptr<env::Network>()> new_peer_network_;
  std::vector<std::unique_ptr<ShardBroker>> owned_shards_;
  std::unique_ptr<env::Listener> listener_;
  std::unique_ptr<env::Listener> external_listener_;  // null if there is none
  bool stopping_ = false;
};

}  // namespace kontiki::broker
