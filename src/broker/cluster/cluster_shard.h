// ClusterShard: one shard with what it knows and does for the cluster as a whole: elections under way,
// producer ids, the voters of the metadata.
#pragma once

#include "broker/cluster/elections.h"
#include "broker/cluster/metadata_members.h"
#include "broker/cluster/producer_ids.h"
#include "broker/replicas/replica_shard.h"
#include "env/executor.h"
#include "model/entry.h"

#include <span>
#include <utility>
#include <vector>

namespace kontiki::broker {

class ClusterNode;

class ClusterShard : public ReplicaShard {
 public:
  ClusterNode& broker() { return broker_; }
  multiraft::Shard& shard() { return raft_; }
  Elections& elections() { return elections_; }
  ProducerIds& producer_ids() { return producer_ids_; }
  const MetadataQuorum& quorum() const { return quorum_; }
  void set_quorum(MetadataQuorum quorum) { quorum_ = std::move(quorum); }

  // Metadata, from the controller on shard 0, in the order of the log.
  virtual void apply_metadata(std::span<const Entry> entries) = 0;
  virtual void restore_metadata(const Slice& snapshot) = 0;
  // Everything that was committed before this process started has been applied: what the metadata says is
  // true now. Starts the partitions that are missing and deletes what belongs to deleted topics.
  virtual void metadata_caught_up() = 0;
  virtual void set_alive(std::vector<NodeId> alive) = 0;

  // Runs the task when the queue for slow requests comes to it.
  virtual void enqueue(env::Task task) = 0;

  void submit(metadata::CommandBody command, std::int64_t timeout_us, SubmitDone done) final;
  void notify(std::shared_ptr<ParticipantNotice> notice) final;
  void send_moved(LogId target, Slice batch, MoveDone done) final;
  // The same for a target that this broker leads.
  void take_moved(LogId target, Slice batch, MoveDone done);

 protected:
  ClusterShard(ClusterNode& broker, std::size_t number);
  ~ClusterShard() = default;

 private:
  ClusterNode& broker_;
  MetadataQuorum quorum_;
  ProducerIds producer_ids_;
  Elections elections_{*this};
};

}  // namespace kontiki::broker
