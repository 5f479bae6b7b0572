// Fetch (API key 1): reads record batches, waiting for them if there are none yet. See fetch_run.h.

#include "broker/api/handlers.h"
#include "broker/api/records/fetch_run.h"
#include "broker/api/records/fetch_sessions.h"
#include "broker/api/run_table.h"
#include "broker/shard/shard_context.h"

namespace kontiki::broker {

void handle(const RequestContext& context, kafka::FetchRequest request,
            Respond<kafka::FetchResponse> respond) {
  ShardContext& shard = context.shard;
  const std::int64_t now = shard.clock().monotonic_us();
  FetchSessions::Opened opened = shard.sessions().open(request, context.version(), now);
  if (opened.error != kafka::ErrorCode::kNone) {
    shard.count_error(opened.error);
    kafka::FetchResponse response;
    response.error_code = opened.error;
    return respond(response);
  }
  auto run = std::make_unique<FetchRun>(context, request, std::move(opened), std::move(respond));
  FetchRun& made = *run;
  const std::uint64_t id = shard.new_run_id();
  shard.fetches().add(id, std::move(run), made.partitions());
  made.start(id);
}

}  // namespace kontiki::broker
