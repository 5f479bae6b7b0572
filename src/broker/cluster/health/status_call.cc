#include "broker/cluster/health/status_call.h"

#include "broker/shard/gather.h"

#include <algorithm>
#include <span>
#include <utility>

namespace kontiki::broker {
namespace {

struct SizesOfShard {
  std::size_t shard = 0;
  std::vector<LogId> logs = {};
  std::vector<std::int64_t> bytes = {};
};

void read_replica_sizes(ShardContext& at, SizesOfShard& sizes) {
  for (const LogId log_id : sizes.logs) {
    const multiraft::Replica* replica = at.is_stopped() ? nullptr : at.raft().find(log_id);
    sizes.bytes.push_back(replica == nullptr ? -1 : static_cast<std::int64_t>(replica->size_bytes()));
  }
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
  std::vector<SizesOfShard> wanted;
  for (std::size_t shard = 0; shard < at.shard_count(); ++shard) wanted.push_back({shard});
  for (const LogId log_id : call.logs) wanted[at.shard_of(log_id)].logs.push_back(log_id);
  auto join = [&at, logs = std::move(call.logs),
               done = std::move(done)](const std::vector<SizesOfShard>& found) mutable {
    std::vector<std::size_t> next(found.size());
    ReplicaSizesCall::Answer sizes;
    for (const LogId log_id : logs) {
      const std::size_t shard = at.shard_of(log_id);
      sizes.push_back(found[shard].bytes[next[shard]++]);
    }
    // In a task of its own, or a broker that asks itself would go through all its pages at once.
    at.executor().post(
        [answer = std::move(done), all = std::move(sizes)]() mutable { answer(std::move(all)); });
  };
  gather<SizesOfShard>(at, std::move(wanted), read_replica_sizes, std::move(join));
}

void ask_replica_sizes(ShardContext& home, NodeId broker, std::vector<LogId> logs, ReplicaSizesDone done) {
  ask_further_sizes(home, broker, std::move(logs), {}, std::move(done));
}

}  // namespace kontiki::broker
