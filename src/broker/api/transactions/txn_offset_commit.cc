// TxnOffsetCommit (API key 28): how far a group has read, once the producer's transaction is committed. Its
// coordinator must take part in that already (AddOffsetsToTxn).

#include "kafka/messages/txn_offset_commit.h"

#include "broker/api/groups/commit_run.h"
#include "broker/api/handlers.h"

#include <utility>

namespace kontiki::broker {

void handle(const RequestContext& context, kafka::TxnOffsetCommitRequest request,
            Respond<kafka::TxnOffsetCommitResponse> respond) {
  group::CommitRequest commit{
      .caller = {std::move(request.group_id), request.generation_id, std::move(request.member_id),
                 std::move(request.group_instance_id)},
      .partitions = {},
      .transaction =
          group::CommitRequest::Transaction{ProducerId(request.producer_id), request.producer_epoch},
  };
  commit_offsets(context.shard, request, std::move(commit), std::move(respond));
}

}  // namespace kontiki::broker
