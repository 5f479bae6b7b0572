// CancelDelayed (API key 32001): cancels records that wait in a partition. Asked of its leader.

#include "broker/api/queues/queue_request.h"
#include "broker/queue/moves/delayed_records.h"

#include <utility>

namespace kontiki::broker {

void handle(const RequestContext& context, kafka::CancelDelayedRequest request,
            Respond<kafka::CancelDelayedResponse> respond) {
  if (std::string why = refusal_if_copy(context.shard.cluster(), request.topic); !why.empty())
    return respond({kafka::ErrorCode::kPolicyViolation, std::move(why), 0});
  serve_at_partition(context.shard, std::move(request), std::move(respond), cancel_delayed);
}

}  // namespace kontiki::broker
