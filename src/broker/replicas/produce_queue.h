// ProduceQueue: the batches of one partition that cannot be proposed yet. It passes them to the host in their order, and
// refuses those that wait too long or find no room.
//
// It owns three kinds of batches, and their count of bytes. A waiting batch needs room in the replica. A held batch needs
// an earlier batch of its producer. A joining batch needs the coordinator of its transaction. It also owns the events of
// transactions that need room. It is part of a PartitionHost, and is used only on that shard.
#pragma once

#include "base/lazy.h"
#include "base/queue.h"
#include "broker/replicas/partition_context.h"

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <utility>
#include <vector>

namespace kontiki::broker {

// Names the batches of one producer and epoch that wait for their coordinator.
struct JoinTicket {
  ProducerId producer = kNoProducer;
  std::int16_t epoch = 0;
  // The number is unique on the shard.
  std::uint64_t number = 0;
};

class ProduceQueue {
 public:
  explicit ProduceQueue(PartitionContext& host) : host_(host) {}

  // The host gets the batch at once, unless it has no room or other batches wait.
  void add(QueuedBatch next);
  // As add(), for a request with a transactional id. A batch whose transaction is not open here waits for its
  // coordinator, and so do the batches behind it. If there is a result, the caller asks the coordinator and passes the
  // answer to joined(). With `is_version2`, the batch adds this partition to its transaction (KIP-890).
  std::optional<JoinTicket> add_in_transaction(const Slice& batch, bool is_version2, std::int64_t deadline_us,
                                               ProduceDone done);
  // Takes the transaction's beginning, or the error for the batch.
  void joined(const JoinTicket& ticket, const Result<TransactionEvent, kafka::ErrorCode>& answer);
  void transaction_ended(ProducerId producer);
  // Keeps a batch for a moment, until an earlier one of its producer comes. See ProducerOrder.
  void hold(QueuedBatch next);
  // The host is told of the event as soon as it has room.
  void add_event(const TransactionEvent& event, ReplicaHost::ToldDone done);
  // The host may have room again.
  void drain_later();

  struct Taken {
    Queue<QueuedBatch> batches;
    std::vector<ReplicaHost::ToldDone> events = {};
  };
  // Empties the queue. The caller answers all that it had.
  Taken take_all();
  // Gives back memory that is not in use.
  void upkeep();

 private:
  struct Joining {
    std::uint64_t ticket = 0;
    std::vector<QueuedBatch> batches;
  };
  struct QueuedEvent {
    TransactionEvent event;
    ReplicaHost::ToldDone done;
  };
  // Only few partitions have any of these at a time.
  struct Rare {
    // There is one for each unanswered call of a coordinator. A coordinator repeats a call that gets no answer.
    std::deque<QueuedEvent> events;
    std::vector<QueuedBatch> held;
    std::map<std::pair<ProducerId, std::int16_t>, Joining> joining;
    // These are the open transactions, by number, whose coordinator knows that they are of version 2.
    std::map<ProducerId, std::uint64_t> of_version2;
  };

  bool can_take(const Slice& batch) const;
  void count_bytes(std::int64_t bytes);
  void enqueue(QueuedBatch next);
  void try_held();
  void drain();
  void drain_at_deadline();

  // produce_queue_join.cc
  bool needs_coordinator(const BatchSequence& batch, bool is_version2) const;
  void begin_joined(const JoinTicket& ticket, std::uint64_t transaction, bool is_logged);
  // The result is empty if the batches are gone.
  std::vector<QueuedBatch> take_joining(const JoinTicket& ticket);
  void produce_joined(QueuedBatch next);
  void refuse_joined(QueuedBatch next, kafka::ErrorCode error);

  PartitionContext& host_;
  Queue<QueuedBatch> waiting_;
  Lazy<Rare> rare_;
  // Invariant: it is the size of all waiting, held and joining batches. can_take() bounds it, and others are refused.
  std::uint32_t bytes_ = 0;
  bool is_drain_posted_ = false;
  bool is_deadline_posted_ = false;
};

}  // namespace kontiki::broker
