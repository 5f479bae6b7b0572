// ReplicaHost: the broker's part of one replica of a topic: its state machine and the requests that wait
// for it. A PartitionHost holds messages, a CoordinatorHost consumer groups, a TransactionHost transactional
// ids. Owned by the ShardBroker of the replica's shard, used only there.
#pragma once

#include "kafka/error.h"
#include "metadata/settings/topic_configs.h"
#include "model/transaction.h"
#include "multiraft/replica.h"
#include "multiraft/state_machine.h"

#include <fmt/format.h>

#include <cstdint>
#include <functional>
#include <string>
#include <utility>

namespace kontiki::broker {

class ShardContext;

class ReplicaHost : public multiraft::StateMachine {
 public:
  ReplicaHost(ShardContext& shard, LogId id, TopicPartition name)
      : shard_(shard), id_(id), name_(std::move(name)) {}

  ShardContext& shard() const { return shard_; }
  LogId id() const { return id_; }
  const TopicPartition& name() const { return name_; }
  multiraft::Replica* replica() const { return replica_; }
  void set_replica(multiraft::Replica* replica) { replica_ = replica; }
  std::string log_name() const override {
    return fmt::format("Partition {}-{} (log {})", name_.topic, name_.partition, id_.value);
  }
  bool leads() const { return replica_ != nullptr && replica_->is_leader(); }
  // Leads, and has applied everything that leaders before it committed.
  virtual bool serves() const = 0;

  virtual void set_settings(const metadata::TopicSettings& settings) = 0;
  // The topic was deleted, or this broker is no replica any more: everyone waiting is told why. Before the
  // group goes.
  virtual void gone(kafka::ErrorCode why) = 0;
  // Now and then.
  virtual void upkeep(std::int64_t steady_ms) = 0;
  // A transaction in which this replica takes part has begun or ended. `done` once, perhaps before this
  // returns: true when that stands in the log, now or since an earlier call; false if not, or not surely: to
  // be told again.
  using ToldDone = std::move_only_function<void(bool)>;
  virtual void tell(const TransactionEvent& event, ToldDone done) = 0;
  // The applied transactions in which it takes part; null if it takes part in none.
  virtual const Participation* participation() const { return nullptr; }

 protected:
  // For what is told of it.
  std::string state_name() const {
    return fmt::format("The saved state of partition {}-{}", name_.topic, name_.partition);
  }

  ShardContext& shard_;
  const LogId id_;
  const TopicPartition name_;
  multiraft::Replica* replica_ = nullptr;
};

}  // namespace kontiki::broker
