// PartitionHost: the first batches of a transaction wait for its coordinator. Its answer has the beginning, which
// goes into the log with the batches right behind it. See docs/design/transactions.md.

#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"

#include <utility>

namespace kontiki::broker {

bool PartitionHost::needs_coordinator(const BatchSequence& batch, bool is_version2) const {
  if (refuses_writes()) return false;
  if (!serves()) return leads();
  if (batch.epoch < partition_.transaction_epoch(batch.producer) ||
      partition_.is_past(batch.producer, batch.epoch, batch.sequence))
    return false;  // it is fenced, or a repeat
  const auto open = partition_.open_transaction(batch.producer, batch.epoch);
  if (!open || !is_version2) return !open;
  // A transaction of version 1 may be decided already, and the batch may be the first of the next one.
  const auto known = rare_->of_version2.find(batch.producer);
  return known == rare_->of_version2.end() || known->second != *open;
}

std::optional<PartitionHost::JoinTicket> PartitionHost::produce_in_transaction(const Slice& batch,
                                                                               bool is_version2,
                                                                               std::int64_t deadline_us,
                                                                               ProduceDone done) {
  const auto view = RecordBatchView::parse(batch.bytes());
  const BatchSequence sequence = sequence_of(batch);
  const bool is_transactional = view && view->is_transactional() && sequence.producer > kNoProducer;
  const std::pair key(sequence.producer, sequence.epoch);
  const bool is_behind = rare_->joining.contains(key);
  QueuedBatch next{.batch = batch,
                   .deadline_us = deadline_us,
                   .done = std::move(done),
                   .is_version2 = is_version2 && is_transactional};
  if (!is_transactional || (!is_behind && !needs_coordinator(sequence, is_version2))) {
    produce(std::move(next));
    return std::nullopt;
  }
  if (!has_queue_room(batch)) {
    refuse_joined(std::move(next), kafka::ErrorCode::kRequestTimedOut);
    return std::nullopt;
  }
  count_queued(static_cast<std::int64_t>(batch.size()));
  Joining& joining = rare_.edit().joining[key];
  joining.batches.push_back(std::move(next));
  if (is_behind) return std::nullopt;
  joining.ticket = shard_.new_run_id();
  return JoinTicket{sequence.producer, sequence.epoch, joining.ticket};
}

void PartitionHost::joined(const JoinTicket& ticket,
                           const Result<TransactionEvent, kafka::ErrorCode>& answer) {
  if (!answer) {
    // The other batches came after the question, and a transaction may have begun for them since.
    kafka::ErrorCode error = answer.error();
    for (QueuedBatch& next : take_joining(ticket)) {
      if (error == kafka::ErrorCode::kNone)
        produce_joined(std::move(next));
      else
        refuse_joined(std::move(next), error);
      if (error == kafka::ErrorCode::kInvalidTxnState) error = kafka::ErrorCode::kNotEnoughReplicas;
    }
    return;
  }
  const std::uint64_t transaction = answer->number;
  const auto is_open = [&] {
    return serves() && partition_.open_transaction(ticket.producer, ticket.epoch) == transaction;
  };
  if (!is_open())
    tell(*answer, [&shard = shard_, id = id_, ticket, transaction](bool is_logged) {
      // Nothing may be proposed while the log applies.
      shard.executor().post([&shard, id, ticket, transaction, is_logged] {
        if (PartitionHost* host = shard.host(id)) host->begin_joined(ticket, transaction, is_logged);
      });
    });
  if (is_open()) begin_joined(ticket, transaction, false);
}

void PartitionHost::begin_joined(const JoinTicket& ticket, std::uint64_t transaction, bool is_logged) {
  const auto open = serves() ? partition_.open_transaction(ticket.producer, ticket.epoch) : std::nullopt;
  // If the transaction has ended here meanwhile, the partition has the reason for the first batch.
  bool is_over = is_logged && !open;
  std::vector<QueuedBatch> batches = take_joining(ticket);
  if (open == transaction && !batches.empty() && batches.front().is_version2)
    rare_.edit().of_version2[ticket.producer] = transaction;
  for (QueuedBatch& next : batches) {
    if (open == transaction || std::exchange(is_over, false))
      produce_joined(std::move(next));
    else
      refuse_joined(std::move(next), kafka::ErrorCode::kNotEnoughReplicas);
  }
}

std::vector<PartitionHost::QueuedBatch> PartitionHost::take_joining(const JoinTicket& ticket) {
  Rare* rare = rare_.find();
  if (rare == nullptr) return {};
  const auto at = rare->joining.find({ticket.producer, ticket.epoch});
  if (at == rare->joining.end() || at->second.ticket != ticket.number) return {};
  std::vector<QueuedBatch> batches = std::move(at->second.batches);
  rare->joining.erase(at);
  for (const QueuedBatch& next : batches) count_queued(-static_cast<std::int64_t>(next.batch.size()));
  return batches;
}

void PartitionHost::produce_joined(QueuedBatch next) {
  if (next.deadline_us <= shard_.clock().monotonic_us())
    return refuse_joined(std::move(next), kafka::ErrorCode::kRequestTimedOut);
  produce(std::move(next));
}

void PartitionHost::refuse_joined(QueuedBatch next, kafka::ErrorCode error) {
  const bool passes = error == kafka::ErrorCode::kNotEnoughReplicas ||
                      error == kafka::ErrorCode::kRequestTimedOut ||
                      error == kafka::ErrorCode::kConcurrentTransactions;
  if (passes) note_refused(sequence_of(next.batch));
  next.done(failure(error, passes
                               ? "the transaction could not begin in this partition yet; send the batch again"
                               : "the transaction's coordinator refuses this producer's batch"));
}

}  // namespace kontiki::broker
