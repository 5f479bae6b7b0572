// ShardBroker: the part of the broker that lives on one shard. It puts together what the rooms keep there
// (ShardContext, ReplicaShard, ClusterShard, RequestShard, ClientShard), and creates and removes replicas as
// the cluster's metadata says.
//
// Owned by Broker; after start, used only on the shard's executor. Outlives everything that runs there.
#pragma once

#include "broker/cluster/catch_up.h"
#include "broker/cluster/preferred_leaders.h"
#include "broker/cluster/reassigner.h"
#include "broker/connections/client_shard.h"
#include "broker/replica_work.h"
#include "kafka/error.h"
#include "metadata/cluster.h"
#include "model/entry.h"

#include <cstdint>
#include <span>
#include <unordered_set>
#include <vector>

namespace kontiki::broker {

class ShardBroker final : public ClientShard {
 public:
  ShardBroker(ClusterNode& broker, ConnectionQuota& quota, std::size_t number);
  ~ShardBroker();

  void begin();  // upkeep; on the shard
  Metrics collect();
  // Takes the live settings of a configuration that was read again.
  void set_process_options(const BrokerOptions& options);
  // Closes every connection and stops the groups of the shard.
  void stop();
  // Ends what users may no longer do, after a change of the users or the access rules.
  void follow_access();
  void leadership_changed(const multiraft::Leadership& leadership);

  // ReplicaShard
  Result<void, std::string> create_dead_letter_topic(const std::string& name) override;

  // ClusterShard
  void apply_metadata(std::span<const Entry> entries) override;
  void restore_metadata(const Slice& snapshot) override;
  void metadata_caught_up() override;
  void set_alive(std::vector<NodeId> alive) override;

 private:
  friend class ReplicaWork;
  void follow_later();
  void follow();
  void follow_settings();
  // The replica of a partition, if there should be one here and is none. kNew: its group elects its first
  // leader.
  enum class Started : std::uint8_t { kNothing, kKnown, kNew };
  Started ensure_partition(const metadata::Topic& topic, std::int32_t partition,
                           const metadata::TopicSettings& settings);
  void ensure_later(LogId log_id, std::int64_t delay_us);
  void remove_partition(LogId log_id);
  void follow_replicas(const metadata::ReplicasChanged& change);
  void drop_replica(LogId log_id, kafka::ErrorCode why);
  bool is_replica(const metadata::PartitionInfo& info) const { return metadata::has(info.replicas, self()); }
  void configure(const metadata::Topic& topic);
  void follow_hold(const metadata::TopicHeld& held);
  void reconcile();
  void remove_orphans();
  void upkeep();
  Hosted make_host(const metadata::Topic& topic, std::int32_t partition, LogId log_id,
                   const metadata::TopicSettings& settings);
  void topic_deleted(const metadata::Topic& topic);

  BrokerOptions process_options_ = options_;  // without the settings that the cluster stores
  bool caught_up_ = false;
  std::vector<metadata::Change> changes_;  // not followed yet; a task that follows them is posted
  bool restored_ = false;                  // likewise: everything has to be compared
  bool follow_posted_ = false;
  std::unordered_set<LogId> recovered_;  // groups of the store that nobody has started yet
  std::unordered_set<LogId> retries_;    // groups that could not be started, each with a deadline
  ReplicaWork replica_work_{*this};

  CatchUp catch_up_{*this};
  Reassigner reassigner_{*this};
  PreferredLeaders preferred_leaders_{*this};
};

}  // namespace kontiki::broker
