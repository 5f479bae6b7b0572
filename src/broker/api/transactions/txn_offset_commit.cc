// TxnOffsetCommit (API key 28): how far a group has read, once the producer's transaction is committed. Its
// coordinator must take part in that: by AddOffsetsToTxn, or from version 5 on by this request (KIP-890).

#include "kafka/messages/txn_offset_commit.h"

#include "broker/api/groups/commit_run.h"
#include "broker/api/handlers.h"
#include "broker/api/transactions/join_call.h"

#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::int16_t kAddsGroupSince = 5;

void stage_offsets(ShardContext& shard, kafka::TxnOffsetCommitRequest& request,
                   Respond<kafka::TxnOffsetCommitResponse> respond) {
  group::CommitRequest commit{
      .caller = {std::move(request.group_id), request.generation_id, std::move(request.member_id),
                 std::move(request.group_instance_id)},
      .partitions = {},
      .transaction =
          group::CommitRequest::Transaction{ProducerId(request.producer_id), request.producer_epoch},
  };
  commit_offsets(shard, request, std::move(commit), std::move(respond));
}

// The producer takes NOT_COORDINATOR to be about the group. It retries COORDINATOR_LOAD_IN_PROGRESS here.
kafka::ErrorCode error_for_offsets(const CallResult<JoinTransactionCall>& answer) {
  using enum kafka::ErrorCode;
  const bool passes = !answer || answer->error == kNotCoordinator || answer->error == kConcurrentTransactions;
  return passes ? kCoordinatorLoadInProgress : answer->error;
}

kafka::TxnOffsetCommitResponse refusal_of_offsets(ShardContext& shard,
                                                  const kafka::TxnOffsetCommitRequest& request,
                                                  kafka::ErrorCode error) {
  kafka::TxnOffsetCommitResponse response;
  for (const auto& topic : request.topics) {
    auto& shown = response.topics.emplace_back();
    shown.name = topic.name;
    for (const auto& partition : topic.partitions) {
      shown.partitions.push_back({partition.partition_index, error});
      shard.count_error(error);
    }
  }
  return response;
}

}  // namespace

void handle(const RequestContext& context, kafka::TxnOffsetCommitRequest request,
            Respond<kafka::TxnOffsetCommitResponse> respond) {
  ShardContext& shard = context.shard;
  const auto coordinator = coordinator_of(shard.cluster(), request.group_id);
  if (context.version() < kAddsGroupSince || !coordinator)
    return stage_offsets(shard, request, std::move(respond));
  JoinTransactionCall call{.purpose = JoinTransactionCall::Purpose::kAddGroup,
                           .id = request.transactional_id,
                           .producer = ProducerId(request.producer_id),
                           .epoch = request.producer_epoch,
                           .participants = {*coordinator}};
  join_transaction(shard, std::move(call),
                   [&shard, request = std::move(request),
                    respond = std::move(respond)](const CallResult<JoinTransactionCall>& joined) mutable {
                     const kafka::ErrorCode error = error_for_offsets(joined);
                     if (error == kafka::ErrorCode::kNone)
                       return stage_offsets(shard, request, std::move(respond));
                     auto response = refusal_of_offsets(shard, request, error);
                     respond(response);
                   });
}

}  // namespace kontiki::broker
