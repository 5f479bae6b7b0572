// AddPartitionsToTxn (API key 24): a producer is about to write to partitions in its transaction.

#include "kafka/messages/add_partitions_to_txn.h"

#include "broker/api/coordinators.h"
#include "broker/api/handlers.h"
#include "metadata/names.h"

#include <utility>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;

void answer(ShardContext& shard, kafka::AddPartitionsToTxnResponse& response, ErrorCode error,
            Respond<kafka::AddPartitionsToTxnResponse>& respond) {
  for (auto& topic : response.results)
    for (auto& partition : topic.results_by_partition) {
      if (partition.partition_error_code == ErrorCode::kNone) partition.partition_error_code = error;
      shard.count_error(partition.partition_error_code);
    }
  respond(response);
}

}  // namespace

void handle(const RequestContext& context, kafka::AddPartitionsToTxnRequest request,
            Respond<kafka::AddPartitionsToTxnResponse> respond) {
  ShardContext& shard = context.shard;
  transaction::AddRequest add{.id = std::move(request.transactional_id),
                              .producer = ProducerId(request.producer_id),
                              .epoch = request.producer_epoch,
                              .participants = {},
                              .way = transaction::AddRequest::Way::kInAnswer};
  kafka::AddPartitionsToTxnResponse response;
  bool is_allowed = true;
  bool is_known = true;
  for (const auto& topic : request.topics) {
    auto& shown = response.results.emplace_back();
    shown.name = topic.name;
    for (const std::int32_t number : topic.partitions) {
      const auto* info = shard.cluster().partition(topic.name, number);
      auto& partition = shown.results_by_partition.emplace_back();
      partition.partition_index = number;
      if (metadata::is_internal_topic(topic.name)) {
        partition.partition_error_code = ErrorCode::kInvalidTopicException;
        is_allowed = false;
      } else if (info == nullptr) {
        is_known = false;
      } else if (shard.cluster().topic(topic.name)->is_copy()) {
        partition.partition_error_code = ErrorCode::kPolicyViolation;
        is_allowed = false;
      } else {
        add.participants.insert(info->log_id);
      }
    }
  }
  if (!is_allowed) return answer(shard, response, ErrorCode::kOperationNotAttempted, respond);
  // For all of them: clients come again, until this broker has heard of a new topic. To be told that the
  // others were not tried is the end of the transaction for librdkafka.
  if (!is_known) return answer(shard, response, ErrorCode::kUnknownTopicOrPartition, respond);
  ask_transactions(shard, std::move(add),
                   [&shard, knows_fenced = context.version() >= kFencedSince, response = std::move(response),
                    respond = std::move(respond)](const transaction::Answer& done) mutable {
                     answer(shard, response, code_of(done.error, knows_fenced), respond);
                   });
}

}  // namespace kontiki::broker
