// PartitionContext: a PartitionHost as its parts see it. The parts are PartitionReader, ProduceQueue, OffsetSkip and
// RetentionPolicy. It has the replicated state, and is used only on the partition's shard.
#pragma once

#include "broker/replicas/produce_result.h"
#include "broker/replicas/producer_order.h"
#include "broker/replicas/replica_host.h"
#include "env/executor.h"
#include "partition/partition.h"

#include <cstdint>
#include <string>
#include <utility>

namespace kontiki::broker {

class PartitionContext : public ReplicaHost {
 public:
  PartitionContext(ShardContext& shard, LogId id, TopicPartition name,
                   const partition::PartitionConfig& config)
      : ReplicaHost(shard, id, std::move(name)), partition_(config) {}

  const partition::Partition& partition() const { return partition_; }
  virtual const metadata::QueueSettings& queue_settings() const = 0;
  // Returns the share groups that read this partition's topic.
  virtual const metadata::GroupSubscriptions& subscriptions() const = 0;
  // Returns the first offset that can be read.
  virtual Offset log_start() const = 0;
  // Returns the term that the partition was told to lead in, or 0. Raft may know better already.
  virtual Term led_term() const = 0;

  // The topic is a mirror's copy, and the log has no promotion yet. Retention rests, and no job is given out or moved.
  virtual bool is_copy() const = 0;
  virtual bool takes_copied() const = 0;
  virtual bool refuses_writes() const = 0;

  // The replica can take another batch.
  virtual bool has_room() const = 0;
  // A batch that was proposed here is not applied yet.
  virtual bool has_pending() const = 0;
  virtual ProduceProgress try_produce(QueuedBatch& next) = 0;
  // The later batches of this producer wait for its retry.
  virtual void note_refused(const BatchSequence& batch) = 0;
  virtual ProduceResult failure(kafka::ErrorCode error, std::string message = {}) const = 0;

  // Both run the task later, unless the partition has left the shard by then.
  virtual void post(env::Task task) = 0;
  virtual void after(std::int64_t delay_us, env::Task task) = 0;

 protected:
  partition::Partition partition_;
};

}  // namespace kontiki::broker
