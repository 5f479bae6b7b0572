// ProduceQueue: the first batches of a transaction wait for its coordinator. Its answer has the beginning, which
// goes into the log with the batches right behind it. See docs/design/groups.md.

#include "broker/replicas/produce_queue.h"
#include "broker/shard/shard_context.h"

#include <utility>

namespace kontiki::broker {

bool ProduceQueue::needs_coordinator(const BatchSequence& batch, bool is_version2) const {
  if (host_.refuses_writes()) return false;
  if (!host_.serves()) return host_.leads();
  if (batch.epoch < host_.partition().transaction_epoch(batch.producer) ||
      host_.partition().is_past(batch.producer, batch.epoch, batch.sequence))
    return false;  // it is fenced, or a repeat
  const auto open = host_.partition().open_transaction(batch.producer, batch.epoch);
  if (!open || !is_version2) return !open;
  // A transaction of version 1 may be decided already, and the batch may be the first of the next one.
  const auto known = rare_->of_version2.find(batch.producer);
  return known == rare_->of_version2.end() || known->second != *open;
}

std::optional<JoinTicket> ProduceQueue::add_in_transaction(const Slice& batch, bool is_version2,
                                                           std::int64_t deadline_us, ProduceDone done) {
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
    add(std::move(next));
    return std::nullopt;
  }
  if (!can_take(batch)) {
    refuse_joined(std::move(next), kafka::ErrorCode::kRequestTimedOut);
    return std::nullopt;
  }
  count_bytes(static_cast<std::int64_t>(batch.size()));
  Joining& joining = rare_.edit().joining[key];
  joining.batches.push_back(std::move(next));
  if (is_behind) return std::nullopt;
  joining.ticket = host_.shard().new_run_id();
  return JoinTicket{sequence.producer, sequence.epoch, joining.ticket};
}

void ProduceQueue::joined(const JoinTicket& ticket,
                          const Result<TransactionEvent, kafka::ErrorCode>& answer) {
  if (!answer) {
    // The other batches came after the question, and a transaction may have begun for them since.
    kafka::ErrorCode error = answer.error();
    for (QueuedBatch& next : take_joining(ticket)) {
      refuse_joined(std::move(next), error);
      if (error == kafka::ErrorCode::kInvalidTxnState) error = kafka::ErrorCode::kNotEnoughReplicas;
    }
    return;
  }
  const std::uint64_t transaction = answer->number;
  const auto is_open = [&] {
    return host_.serves() && host_.partition().open_transaction(ticket.producer, ticket.epoch) == transaction;
  };
  if (!is_open())
    host_.tell(*answer, [this, ticket, transaction](bool is_logged) {
      // Nothing may be proposed while the log applies.
      host_.post([this, ticket, transaction, is_logged] { begin_joined(ticket, transaction, is_logged); });
    });
  if (is_open()) begin_joined(ticket, transaction, false);
}

void ProduceQueue::begin_joined(const JoinTicket& ticket, std::uint64_t transaction, bool is_logged) {
  const auto open =
      host_.serves() ? host_.partition().open_transaction(ticket.producer, ticket.epoch) : std::nullopt;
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

void ProduceQueue::transaction_ended(ProducerId producer) {
  if (Rare* rare = rare_.find()) rare->of_version2.erase(producer);
}

std::vector<QueuedBatch> ProduceQueue::take_joining(const JoinTicket& ticket) {
  Rare* rare = rare_.find();
  if (rare == nullptr) return {};
  const auto at = rare->joining.find({ticket.producer, ticket.epoch});
  if (at == rare->joining.end() || at->second.ticket != ticket.number) return {};
  std::vector<QueuedBatch> batches = std::move(at->second.batches);
  rare->joining.erase(at);
  for (const QueuedBatch& next : batches) count_bytes(-static_cast<std::int64_t>(next.batch.size()));
  return batches;
}

void ProduceQueue::produce_joined(QueuedBatch next) {
  if (next.deadline_us <= host_.shard().clock().monotonic_us())
    return refuse_joined(std::move(next), kafka::ErrorCode::kRequestTimedOut);
  add(std::move(next));
}

void ProduceQueue::refuse_joined(QueuedBatch next, kafka::ErrorCode error) {
  const bool passes = error == kafka::ErrorCode::kNotEnoughReplicas ||
                      error == kafka::ErrorCode::kRequestTimedOut ||
                      error == kafka::ErrorCode::kConcurrentTransactions;
  if (passes) host_.note_refused(sequence_of(next.batch));
  next.done(host_.failure(
      error, passes ? "the transaction could not begin in this partition yet; send the batch again"
                    : "the transaction's coordinator refuses this producer's batch"));
}

}  // namespace kontiki::broker
