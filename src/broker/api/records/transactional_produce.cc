#include "broker/api/records/transactional_produce.h"

#include "broker/api/transactions/join_call.h"
#include "broker/shard/shard_context.h"

namespace kontiki::broker {
namespace {

// Producers do not expect a coordinator's errors from Produce. They retry NOT_ENOUGH_REPLICAS, as with Kafka.
Result<TransactionEvent, kafka::ErrorCode> answer_for_batches(const CallResult<JoinTransactionCall>& answer,
                                                              bool is_version2) {
  using enum kafka::ErrorCode;
  if (!answer) return unexpected(kNotEnoughReplicas);
  switch (answer->error) {
    case kNone:
      return answer->beginning;
    case kInvalidProducerEpoch:
    case kInvalidTxnState:
    case kPolicyViolation:
      return unexpected(answer->error);
    case kInvalidProducerIdMapping:
      return unexpected(is_version2 ? kInvalidProducerIdMapping : kInvalidTxnState);
    case kConcurrentTransactions:
      return unexpected(is_version2 ? kConcurrentTransactions : kNotEnoughReplicas);
    default:
      return unexpected(kNotEnoughReplicas);
  }
}

}  // namespace

void TransactionalProduce::produce(PartitionHost& host, const Slice& batch, std::int64_t deadline_us,
                                   ProduceDone done) {
  if (const auto ticket =
          host.produce_queue().add_in_transaction(batch, is_version2_, deadline_us, std::move(done)))
    waiting_[{ticket->producer, ticket->epoch}].push_back({host.id(), *ticket});
}

void TransactionalProduce::ask_coordinator(ShardContext& shard) {
  using Purpose = JoinTransactionCall::Purpose;
  for (auto& [stamp, partitions] : waiting_) {
    JoinTransactionCall call{.purpose = is_version2_ ? Purpose::kAddPartitions : Purpose::kCheckPartitions,
                             .id = id_,
                             .producer = stamp.first,
                             .epoch = stamp.second};
    for (const Waiting& one : partitions) call.participants.push_back(one.partition);
    join_transaction(shard, std::move(call),
                     [&shard, is_version2 = is_version2_,
                      all = std::move(partitions)](const CallResult<JoinTransactionCall>& answer) {
                       for (const Waiting& one : all)
                         if (PartitionHost* host = shard.host(one.partition))
                           host->produce_queue().joined(one.ticket, answer_for_batches(answer, is_version2));
                     });
  }
}

}  // namespace kontiki::broker
