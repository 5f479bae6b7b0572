// MirrorProgress (API key 32036): passes the question on to this broker's puller.

#include "kafka/messages/mirror_progress.h"

#include "broker/api/handlers.h"
#include "broker/cluster/cluster_node.h"
#include "broker/shard/shard_context.h"

#include <utility>

namespace kontiki::broker {

void handle(const RequestContext& context, kafka::MirrorProgressRequest request,
            Respond<kafka::MirrorProgressResponse> respond) {
  ShardContext& home = context.shard;
  auto answer = [respond = std::move(respond)](MirrorsProgress mirrors) mutable {
    respond({.mirrors = std::move(mirrors)});
  };
  home.to_shard(0, [number = home.number(), name = std::move(request.name),
                    answer = std::move(answer)](ShardContext& first) mutable {
    first.broker().report_mirrors(
        name, [&first, number, at_home = std::move(answer)](MirrorsProgress all) mutable {
          first.to_shard(number, [told = std::move(all), last = std::move(at_home)](ShardContext&) mutable {
            last(std::move(told));
          });
        });
  });
}

}  // namespace kontiki::broker
