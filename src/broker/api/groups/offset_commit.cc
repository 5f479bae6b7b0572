// OffsetCommit (API key 8): a consumer says how far it has read. Answered when a majority of the
// coordinator's replicas has it on disk.

#include "kafka/messages/offset_commit.h"

#include "broker/api/groups/commit_run.h"
#include "broker/api/handlers.h"

#include <utility>

namespace kontiki::broker {

void handle(const RequestContext& context, kafka::OffsetCommitRequest request,
            Respond<kafka::OffsetCommitResponse> respond) {
  group::CommitRequest commit{
      .caller = {std::move(request.group_id), request.generation_id_or_member_epoch,
                 std::move(request.member_id), std::move(request.group_instance_id)},
      .partitions = {},
      .retention_ms = request.retention_time_ms,
      .is_copied = request.is_copied,
  };
  commit_offsets(context.shard, request, std::move(commit), std::move(respond),
                 context.version() >= kafka::kOffsetsByIdSince);
}

}  // namespace kontiki::broker
