// AddOffsetsToTxn (API key 25): a producer is about to commit a consumer group's offsets in its transaction.
// So the group's coordinator takes part in that.

#include "kafka/messages/add_offsets_to_txn.h"

#include "broker/api/coordinators.h"
#include "broker/api/handlers.h"

#include <utility>

namespace kontiki::broker {
namespace {

void answer(ShardContext& shard, kafka::ErrorCode error, Respond<kafka::AddOffsetsToTxnResponse>& respond) {
  shard.count_error(error);
  kafka::AddOffsetsToTxnResponse response;
  response.error_code = error;
  respond(response);
}

void add_offsets(ShardContext& shard, bool knows_fenced, kafka::AddOffsetsToTxnRequest request,
                 Respond<kafka::AddOffsetsToTxnResponse> respond) {
  const auto coordinator = coordinator_of(shard.cluster(), request.group_id);
  if (!coordinator) return answer(shard, kafka::ErrorCode::kCoordinatorNotAvailable, respond);
  ask_transactions(
      shard,
      transaction::AddRequest{.id = std::move(request.transactional_id),
                              .producer = ProducerId(request.producer_id),
                              .epoch = request.producer_epoch,
                              .participants = {*coordinator}},
      [&shard, knows_fenced, respond = std::move(respond)](const transaction::Answer& done) mutable {
        answer(shard, code_of(done.error, knows_fenced), respond);
      });
}

}  // namespace

void handle(const RequestContext& context, kafka::AddOffsetsToTxnRequest request,
            Respond<kafka::AddOffsetsToTxnResponse> respond) {
  ShardContext& shard = context.shard;
  // Clients ask for the group's coordinator only after this.
  ensure_coordinators(shard, metadata::kGroupsTopic,
                      [&shard, knows_fenced = context.version() >= kFencedSince, request = std::move(request),
                       respond = std::move(respond)]() mutable {
                        add_offsets(shard, knows_fenced, std::move(request), std::move(respond));
                      });
}

}  // namespace kontiki::broker
