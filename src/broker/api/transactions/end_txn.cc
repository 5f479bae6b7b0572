// EndTxn (API key 26): commits or aborts a producer's transaction. Answered when all participants have the
// end in their logs, so that consumers see committed records; or after a while, when it is decided and cannot
// change any more.

#include "kafka/messages/end_txn.h"

#include "broker/api/coordinators.h"
#include "broker/api/handlers.h"

#include <utility>

namespace kontiki::broker {
void handle(const RequestContext& context, kafka::EndTxnRequest request,
            Respond<kafka::EndTxnResponse> respond) {
  ShardContext& shard = context.shard;
  ask_transactions(shard,
                   transaction::EndRequest{.id = std::move(request.transactional_id),
                                           .producer = ProducerId(request.producer_id),
                                           .epoch = request.producer_epoch,
                                           .commits = request.committed},
                   [&shard, knows_fenced = context.version() >= kFencedSince,
                    respond = std::move(respond)](const transaction::Answer& done) mutable {
                     kafka::EndTxnResponse response;
                     response.error_code = code_of(done.error, knows_fenced);
                     shard.count_error(response.error_code);
                     respond(response);
                   });
}

}  // namespace kontiki::broker
