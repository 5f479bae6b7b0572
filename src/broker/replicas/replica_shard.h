// ReplicaShard: one shard with the replicas that it holds, one ReplicaHost for each raft log of a topic.
// The ShardBroker creates and removes them as the metadata says.
#pragma once

#include "base/result.h"
#include "broker/queue/due_clock.h"
#include "broker/queue/hold_requests.h"
#include "broker/queue/move_answer.h"
#include "broker/queue/read_ahead_budget.h"
#include "broker/queue/share_index.h"
#include "broker/replicas/early_expiry.h"
#include "broker/replicas/participant_notice.h"
#include "broker/replicas/replica_host.h"
#include "broker/shard/shard_context.h"
#include "model/ids.h"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

namespace kontiki::broker {

class CommandHost;
class CoordinatorHost;
class PartitionHost;
class TransactionHost;

class ReplicaShard : public ShardContext {
 public:
  // What this shard has for a group; null if it has nothing, or something of another kind.
  ReplicaHost* replica(LogId log_id);
  PartitionHost* host(LogId log_id);
  CommandHost* command_host(LogId log_id);  // of either kind:
  CoordinatorHost* coordinator(LogId log_id);
  TransactionHost* transaction_host(LogId log_id);
  // The groups that this shard leads.
  std::vector<LogId> leads() const;
  // The groups on this shard that coordinate consumer groups.
  std::vector<LogId> coordinators() const;

  // Bytes of the batches for which their partitions have no room yet, all together.
  std::size_t queued_bytes() const { return queued_bytes_; }
  void count_queued(std::int64_t bytes) { queued_bytes_ += static_cast<std::size_t>(bytes); }

  EarlyExpiry& early_expiry() { return early_expiry_; }
  DueClock& due_clock() { return due_clock_; }
  HoldRequests& hold_requests() { return hold_requests_; }
  ShareIndex& share_index() { return share_index_; }
  ReadAheadBudget& read_ahead_budget() { return read_ahead_budget_; }

  // These fetches of shard `number` have more to read now. Always a task of its own: a partition calls this
  // while its group applies, and a fetch reads from groups.
  virtual void wake_fetches(std::size_t number, std::vector<std::uint64_t> fetches) = 0;
  // Brings the notice to all its participants. Not while a group applies.
  virtual void notify(std::shared_ptr<ParticipantNotice> notice) = 0;
  // Brings a moved batch to the leader of its target. `done` runs once on this shard, in a task of its own.
  virtual void send_moved(LogId target, Slice batch, MoveDone done) = 0;
  // Proposes the topic, and does not wait for the result. An error is a sentence: the topic cannot be made now.
  virtual Result<void, std::string> create_dead_letter_topic(const std::string& name) = 0;

 protected:
  using ShardContext::ShardContext;
  ~ReplicaShard();

  struct Hosted {
    std::unique_ptr<ReplicaHost> replica;
    PartitionHost* partition = nullptr;  // the same if it holds messages; otherwise it is a CommandHost
  };
  ReadAheadBudget read_ahead_budget_;  // before the hosts, which give theirs back when they go
  std::unordered_map<LogId, Hosted> hosts_;

 private:
  EarlyExpiry early_expiry_{*this};
  DueClock due_clock_{*this};
  HoldRequests hold_requests_{*this};
  ShareIndex share_index_{*this};
  std::size_t queued_bytes_ = 0;  // Invariant: the sum of the partitions'
};

}  // namespace kontiki::broker
