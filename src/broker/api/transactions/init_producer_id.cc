// InitProducerId (API key 22): gives a producer its id and epoch.
//
// Without a transactional id: an id that no producer ever had, with epoch 0, from any broker. A producer that
// brings its old id and epoch (version 3 on) gets a fresh id as well: nobody else can be meant by the old
// one, so there is nothing to fence. With a transactional id its coordinator decides, which aborts what the
// producer before this one has left open, and gives a new epoch, so that it gets no further.

#include "kafka/messages/init_producer_id.h"

#include "broker/api/coordinators.h"
#include "broker/api/handlers.h"
#include "broker/cluster/producer_ids.h"
#include "broker/shard/shard_context.h"

#include <utility>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using InitProducerIdAnswer = Respond<kafka::InitProducerIdResponse>;

constexpr std::int16_t kInitFencedSince = 4;

void refuse(ShardContext& shard, InitProducerIdAnswer& respond, ErrorCode error) {
  shard.count_error(error);
  kafka::InitProducerIdResponse response;
  response.error_code = error;
  response.producer_id = kNoProducer.value;
  response.producer_epoch = -1;
  respond(response);
}

void give(InitProducerIdAnswer& respond, ProducerId id, std::int16_t epoch) {
  kafka::InitProducerIdResponse response;
  response.producer_id = id.value;
  response.producer_epoch = epoch;
  respond(response);
}

ErrorCode check(const kafka::InitProducerIdRequest& request, std::int32_t timeout_ms_max) {
  // Both or neither.
  const bool is_valid = (request.producer_id == kNoProducer.value) == (request.producer_epoch == -1) &&
                        request.producer_id >= kNoProducer.value && request.producer_epoch >= -1;
  if (!is_valid) return ErrorCode::kInvalidRequest;
  if (!request.transactional_id) return ErrorCode::kNone;
  const std::size_t id_bytes = request.transactional_id->size();
  if (id_bytes == 0 || id_bytes > limits::kTransactionalIdBytesMax) return ErrorCode::kInvalidRequest;
  const std::int32_t timeout_ms = request.transaction_timeout_ms;
  return timeout_ms > 0 && timeout_ms <= timeout_ms_max ? ErrorCode::kNone
                                                        : ErrorCode::kInvalidTransactionTimeout;
}

void ask_coordinator(ShardContext& shard, std::int16_t version, const kafka::InitProducerIdRequest& request,
                     ProducerId fresh, InitProducerIdAnswer respond) {
  // @platformatic/kafka names producer 0 of epoch 0. Kafka fences it when its transactional id is known.
  const bool has_one = request.producer_id != ProducerIds::kNobodys.value;
  ask_transactions(
      shard,
      transaction::InitRequest{.id = *request.transactional_id,
                               .timeout_ms = request.transaction_timeout_ms,
                               .producer = has_one ? ProducerId(request.producer_id) : kNoProducer,
                               .epoch = has_one ? request.producer_epoch : std::int16_t{-1},
                               .fresh = fresh,
                               .first_epoch = shard.options().limits.first_transaction_epoch},
      [&shard, version, respond = std::move(respond)](const transaction::Answer& answer) mutable {
        if (answer.error != transaction::Error::kNone)
          return refuse(shard, respond, code_of(answer.error, version >= kInitFencedSince));
        give(respond, answer.producer, answer.epoch);
      });
}

}  // namespace

void handle(const RequestContext& context, kafka::InitProducerIdRequest request,
            Respond<kafka::InitProducerIdResponse> respond) {
  ShardContext& shard = context.shard;
  if (const ErrorCode error = check(request, context.shard.options().limits.transaction_timeout_ms_max);
      error != ErrorCode::kNone)
    return refuse(shard, respond, error);
  // Also for who has an id: only the coordinator knows whether its epochs are used up.
  shard.producer_ids().take([&shard, version = context.version(), request = std::move(request),
                             respond = std::move(respond)](Result<ProducerId, SubmitError> id) mutable {
    // Kafka's answer while its coordinator cannot give ids; every client comes again.
    if (!id) return refuse(shard, respond, ErrorCode::kCoordinatorLoadInProgress);
    if (!request.transactional_id) return give(respond, *id, 0);
    ask_coordinator(shard, version, request, *id, std::move(respond));
  });
}

}  // namespace kontiki::broker
