// ListDelayed (API key 32000): lists the records that wait in a partition. Asked of its leader.

#include "broker/api/queues/queue_request.h"
#include "broker/queue/moves/delayed_records.h"

#include <utility>

namespace kontiki::broker {

void handle(const RequestContext& context, kafka::ListDelayedRequest request,
            Respond<kafka::ListDelayedResponse> respond) {
  serve_at_partition(context.shard, std::move(request), std::move(respond), list_delayed);
}

}  // namespace kontiki::broker
