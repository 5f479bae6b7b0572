// EndTxn (API key 26): commits or aborts a producer's transaction. Answered when all participants have the
// end in their logs, so that consumers see committed records; or after a while, when it is decided and cannot
// change any more. From version 5 on the producer gets a new epoch (KIP-890).

#include "kafka/messages/end_txn.h"

#include "broker/api/coordinators.h"
#include "broker/api/handlers.h"
#include "broker/cluster/producer_ids.h"

#include <utility>

namespace kontiki::broker {

void handle(const RequestContext& context, kafka::EndTxnRequest request,
            Respond<kafka::EndTxnResponse> respond) {
  constexpr std::int16_t kRaisesEpochSince = 5;
  ShardContext& shard = context.shard;
  if (const auto coordinator =
          coordinator_of(shard.cluster(), request.transactional_id, metadata::kTransactionsTopic))
    context.work_shard = shard.shard_of(*coordinator);
  transaction::EndRequest end{.id = std::move(request.transactional_id),
                              .producer = ProducerId(request.producer_id),
                              .epoch = request.producer_epoch,
                              .commits = request.committed,
                              .is_version2 = context.version() >= kRaisesEpochSince,
                              .may_reserve = true};
  TransactionHost::Done done = [&shard, knows_fenced = context.version() >= kFencedSince,
                                respond = std::move(respond)](const transaction::Answer& ended) mutable {
    kafka::EndTxnResponse response;
    response.error_code = code_of(ended.error, knows_fenced);
    response.producer_id = ended.producer.value;
    response.producer_epoch = ended.epoch;
    shard.count_error(response.error_code);
    respond(response);
  };
  if (!end.is_version2 || end.epoch + 1 != transaction::kEpochMax)
    return ask_transactions(shard, std::move(end), std::move(done));
  shard.producer_ids().take(
      [&shard, end = std::move(end), done = std::move(done)](Result<ProducerId, SubmitError> fresh) mutable {
        if (!fresh) return done({.token = {}, .error = transaction::Error::kCoordinatorLoadInProgress});
        end.fresh = *fresh;
        ask_transactions(shard, std::move(end), std::move(done));
      });
}

}  // namespace kontiki::broker
