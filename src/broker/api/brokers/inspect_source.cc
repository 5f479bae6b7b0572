// InspectSource (API key 32050): passes the request on to this broker's puller.

#include "kafka/messages/inspect_source.h"

#include "broker/api/handlers.h"
#include "broker/cluster/cluster_node.h"
#include "broker/shard/shard_context.h"

#include <utility>

namespace kontiki::broker {

void handle(const RequestContext& context, kafka::InspectSourceRequest request,
            Respond<kafka::InspectSourceResponse> respond) {
  context.shard.to_shard(0, [number = context.shard.number(), asked = std::move(request),
                             answer = std::move(respond)](ShardContext& first) mutable {
    auto done = [&first, number, at_home = std::move(answer)](kafka::InspectSourceResponse found) mutable {
      first.to_shard(number, [told = std::move(found), last = std::move(at_home)](ShardContext&) mutable {
        last(told);
      });
    };
    if (const auto& inspect = first.broker().source_inspector())
      return inspect(std::move(asked), std::move(done));
    done({kafka::ErrorCode::kRequestTimedOut, "The broker has not started its mirrors yet."});
  });
}

}  // namespace kontiki::broker
