// SkipOffsets (API key 32070). Asked of the partition's leader.

#include "kafka/messages/skip_offsets.h"

#include "broker/api/queues/queue_request.h"
#include "broker/replicas/partition_host.h"
#include "model/era.h"

#include <utility>

namespace kontiki::broker {
namespace {

void skip_in_partition(ShardContext& at, LogId partition, const kafka::SkipOffsetsRequest& request,
                       std::int64_t, std::move_only_function<void(kafka::SkipOffsetsResponse)> done) {
  PartitionHost* host = at.is_stopped() ? nullptr : at.host(partition);
  const Offset end(request.end_offset);
  if (end < Offset(0) || end > Offset(kSkippedOffsetMax)) return done({kafka::ErrorCode::kOffsetOutOfRange});
  if (host == nullptr || !host->serves()) return done({kafka::ErrorCode::kNotLeaderOrFollower});
  if (host->is_copy()) return done({kafka::ErrorCode::kPolicyViolation});
  if (end <= host->partition().high_watermark()) return done({});
  if (end <= host->partition().log_end_offset()) return done({kafka::ErrorCode::kRequestTimedOut});
  host->skip_to(end, [answer = std::move(done)](kafka::ErrorCode error) mutable { answer({error}); });
}

}  // namespace

void handle(const RequestContext& context, kafka::SkipOffsetsRequest request,
            Respond<kafka::SkipOffsetsResponse> respond) {
  serve_at_partition(context.shard, std::move(request), std::move(respond), skip_in_partition);
}

}  // namespace kontiki::broker
