// ClusterNode: this broker as a member of the cluster: its raft node, its member of the metadata log, what
// its data folder says of the cluster, and its shards.
//
// The Broker implements it and owns the parts, as the ShardBroker does for a ShardContext.
// Used on shard 0, but for what is constant: options, clock, disk, node().shard_of().
#pragma once

#include "base/result.h"
#include "broker/cluster/identity.h"
#include "broker/shard/metadata_changes.h"
#include "broker/shard/metrics.h"
#include "broker/shard/options.h"
#include "broker/shard/shard_context.h"
#include "env/clock.h"
#include "env/disk.h"
#include "kafka/messages/inspect_source.h"
#include "metadata/seeds.h"
#include "multiraft/node.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

namespace kontiki::broker {

class ClockWatch;
class Controller;
class DiskWatch;
class Elections;
class FolderAge;
class LevelKeeper;
class LinkWatch;
class RollCall;
class Silences;
class StatusBoard;

class ClusterNode : public multiraft::NodeEvents {
 public:
  const BrokerOptions& options() const { return options_; }
  ClusterClock& clock() { return clock_; }
  MetadataChanges& metadata_changes() { return metadata_changes_; }
  env::Disk& disk() { return disk_; }  // from every shard
  multiraft::Node& node() { return *node_; }
  virtual ClockWatch& clock_watch() = 0;
  virtual Controller& controller() = 0;
  virtual RollCall& roll_call() = 0;
  virtual Silences& silences() = 0;
  virtual Elections& elections() = 0;
  virtual FolderAge& folder_age() = 0;
  virtual DiskWatch& disk_watch() = 0;
  virtual StatusBoard& status_board() = 0;
  virtual LevelKeeper& level_keeper() = 0;
  virtual LinkWatch& link_watch() = 0;
  virtual std::size_t client_count() const = 0;  // connections, also those of the gateway
  // As the flags name them. They say nothing of the cluster once the node has a roster.
  const metadata::Seeds& seeds() const { return seeds_; }
  std::size_t founders() const;  // the number of seeds that founded the cluster
  // It is none of those, so the metadata's group knows it by its broker id.
  bool joins() const { return node_->admission().self_slot() == options_.node_id; }

  std::size_t shard_count() const { return shards_.size(); }
  // Callers on shard 0 may use only shard 0's; the others are reached by to_shard.
  ShardContext& shard(std::size_t number) { return *shards_[number]; }
  const std::vector<ShardContext*>& shards() const { return shards_; }

  // Every shard has started its partitions and reads requests.
  bool shards_open() const { return shards_open_ == shards_.size(); }
  void shard_opened() { ++shards_open_; }  // once for each shard
  // Every replica of this broker has been in step with its leader since the start. True from then on.
  bool has_caught_up() const { return shards_caught_up_ == shards_.size(); }
  void shard_caught_up() { ++shards_caught_up_; }  // once for each shard

  // The cluster works with the seeds that this broker was given, so it is one of so many for good.
  void keep_number_of_seeds();
  // The metadata is that of this cluster, and these brokers are in it that are no seeds, without this one. The
  // data folder says so to the next start.
  void keep_cluster_id(const Uuid& id);
  void keep_joined(const std::vector<multiraft::JoinedBroker>& brokers);
  // Takes the roster of the metadata that shard 0 has applied, if that is newer.
  enum class Metadata : std::uint8_t { kPerhapsOld, kCurrent };
  void follow_roster(Metadata state);
  void roster_offered(const multiraft::SharedRoster& roster, multiraft::RosterSource source) override;

  // Answers PeerCall::kReport; `done` runs on shard 0. Without a reporter the call is not understood.
  using Reporter = std::function<void(std::string question, std::move_only_function<void(std::string)> done)>;
  Reporter& reporter() { return reporter_; }

  // Asks this broker's puller, if it has one. An empty name means all mirrors. `done` runs on shard 0.
  using MirrorsReported = std::move_only_function<void(MirrorsProgress)>;
  using MirrorReporter = std::function<void(const std::string& name, MirrorsReported done)>;
  void set_mirror_reporter(MirrorReporter reporter) { mirror_reporter_ = std::move(reporter); }
  void report_mirrors(const std::string& name, MirrorsReported done) {
    mirror_reporter_ ? mirror_reporter_(name, std::move(done)) : done({});
  }
  using SourceInspected = std::move_only_function<void(kafka::InspectSourceResponse)>;
  using SourceInspector = std::function<void(kafka::InspectSourceRequest request, SourceInspected done)>;
  void set_source_inspector(SourceInspector inspector) { source_inspector_ = std::move(inspector); }
  const SourceInspector& source_inspector() const { return source_inspector_; }  // null without a puller

  // The way to the other brokers as a new process would have it, without cached names. Null if it cannot be tried.
  virtual std::shared_ptr<env::Network> new_peer_network() = 0;
  virtual env::Address kafka_address() const = 0;  // as bound
  // Adds up all shards' counters; `done` on shard 0.
  virtual void collect(std::move_only_function<void(Metrics)> done) = 0;

 protected:
  ClusterNode(env::Clock& clock, env::Disk& disk, BrokerOptions options);
  ~ClusterNode() override;

  ClusterClock clock_;
  MetadataChanges metadata_changes_;
  env::Disk& disk_;
  BrokerOptions options_;
  Identity identity_;
  KnownCluster known_cluster_;
  metadata::Seeds seeds_;
  std::unique_ptr<multiraft::Node> node_;
  std::vector<ShardContext*> shards_;  // the Broker owns them

 private:
  void keep_cluster(KnownCluster cluster);
  void write_cluster();
  // cluster_node_roster.cc
  bool belongs_to(const multiraft::Roster& roster, multiraft::RosterSource source);
  bool comes_from_copy(const multiraft::Roster& roster);
  void take_roster(const multiraft::SharedRoster& roster);
  void renew_folder(const multiraft::Roster::Retired& retired);
  [[noreturn]] void end_for_restart(const multiraft::SharedRoster& roster);

  Reporter reporter_;
  MirrorReporter mirror_reporter_;
  SourceInspector source_inspector_;
  std::size_t shards_open_ = 0;
  std::size_t shards_caught_up_ = 0;
  bool is_writing_cluster_ = false;  // or will try again
};

}  // namespace kontiki::broker
