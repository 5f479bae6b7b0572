#include "broker/cluster/status_call.h"

#include "broker/shard/gather.h"

#include <algorithm>
#include <span>
#include <utility>

namespace kontiki::broker {
namespace {

struct ReplicaSize {
  std::size_t shard = 0;
  LogId log_id;
  std::int64_t bytes = -1;
};

void read_replica_size(ShardContext& at, ReplicaSize& size) {
  if (const multiraft::Replica* replica = at.is_stopped() ? nullptr : at.raft().find(size.log_id))
    size.bytes = static_cast<std::int64_t>(replica->size_bytes());
}

void ask_further_sizes(ShardContext& home, NodeId broker, std::vector<LogId> logs,
                       ReplicaSizesCall::Answer known, ReplicaSizesDone done) {
  const std::size_t count = std::min(logs.size() - known.size(), ReplicaSizesCall::kLogsMax);
  if (count == 0) return done(std::move(known));
  const auto page = std::span(logs).subspan(known.size(), count);
  ReplicaSizesCall call{{page.begin(), page.end()}};
  ask_broker(home, broker, std::move(call),
             [&home, broker, count, logs = std::move(logs), known = std::move(known),
              done = std::move(done)](const CallResult<ReplicaSizesCall>& sizes) mutable {
               if (!sizes || sizes->size() != count) return done(std::nullopt);
               known.insert(known.end(), sizes->begin(), sizes->end());
               ask_further_sizes(home, broker, std::move(logs), std::move(known), std::move(done));
             });
}

}  // namespace

void serve(ShardContext& at, ReplicaSizesCall call, CallDone<ReplicaSizesCall> done) {
  std::vector<ReplicaSize> wanted;
  wanted.reserve(call.logs.size());
  for (const LogId log_id : call.logs) wanted.push_back({at.shard_of(log_id), log_id});
  gather<ReplicaSize>(at, std::move(wanted), read_replica_size,
                      [done = std::move(done)](const std::vector<ReplicaSize>& found) mutable {
                        ReplicaSizesCall::Answer sizes;
                        for (const ReplicaSize& one : found) sizes.push_back(one.bytes);
                        done(std::move(sizes));
                      });
}

void ask_replica_sizes(ShardContext& home, NodeId broker, std::vector<LogId> logs, ReplicaSizesDone done) {
  ask_further_sizes(home, broker, std::move(logs), {}, std::move(done));
}

}  // namespace kontiki::broker
