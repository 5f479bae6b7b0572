// OffsetForLeaderEpoch (API key 23): where a leader's epoch ends, for clients that check their position after
// a change of leader.

#include "kafka/messages/offset_for_leader_epoch.h"

#include "broker/api/handlers.h"
#include "broker/api/pending_response.h"
#include "broker/cluster/placement/leader_wait.h"
#include "broker/replicas/coordinator_host.h"
#include "broker/replicas/offsets_reader.h"
#include "broker/replicas/partition_host.h"
#include "broker/replicas/replicas.h"

#include <memory>
#include <unordered_set>
#include <utility>
#include <vector>

namespace kontiki::broker {
namespace {

using OffsetForLeaderEpochAnswer = kafka::OffsetForLeaderEpochResponse::Partition;

struct OffsetForLeaderEpochLookup {
  std::size_t shard = 0;
  LogId log_id;
  std::size_t topic = 0;      // place in the response
  std::size_t partition = 0;  // likewise
  kafka::OffsetForLeaderEpochRequest::Partition want;
  std::int64_t deadline_us = 0;  // until then the lookup is repeated
};

using PendingEpochs = PendingResponse<kafka::OffsetForLeaderEpochResponse>::Shared;

void ask(PendingEpochs run, const OffsetForLeaderEpochLookup& lookup);

// Clients ask when they hear of a new leader.
void answered(const PendingEpochs& run, const OffsetForLeaderEpochLookup& lookup,
              const OffsetForLeaderEpochAnswer& answer) {
  const bool may_wait = run->shard.clock().monotonic_us() < lookup.deadline_us;
  if (may_wait && answer.error_code == kafka::ErrorCode::kOffsetNotAvailable) {
    run->shard.deadlines().after(kNewLeaderAskAgainUs, [run, lookup] { ask(run, lookup); });
    return;
  }
  run->response.topics[lookup.topic].partitions[lookup.partition] = answer;
  run->part_done();
}

void ask(PendingEpochs run, const OffsetForLeaderEpochLookup& lookup) {
  ShardContext& home = run->shard;
  home.to_shard(lookup.shard, [&home, run = std::move(run), lookup](ShardContext& at) mutable {
    auto done = [&home, &at, run = std::move(run), lookup](const OffsetForLeaderEpochAnswer& answer) mutable {
      at.to_shard(home.number(),
                  [run = std::move(run), lookup, answer](ShardContext&) { answered(run, lookup, answer); });
    };
    if (PartitionHost* host = at.host(lookup.log_id))
      return host->reader().end_of_epoch(lookup.want, std::move(done));
    if (CoordinatorHost* host = at.replicas().coordinator(lookup.log_id))
      return host->reader().end_of_epoch(lookup.want, std::move(done));
    done({.error_code = kafka::ErrorCode::kNotLeaderOrFollower, .partition = lookup.want.partition});
  });
}

}  // namespace

void handle(const RequestContext& context, kafka::OffsetForLeaderEpochRequest request,
            Respond<kafka::OffsetForLeaderEpochResponse> respond) {
  ShardContext& shard = context.shard;
  const auto run = pending_response(shard, std::move(respond));
  const std::int64_t deadline_us = shard.clock().monotonic_us() + kNewLeaderWaitUsMax;
  std::vector<OffsetForLeaderEpochLookup> lookups;
  // Each once, however often it is named: to make sure of the lead takes a message to each follower.
  std::unordered_set<LogId> seen;
  for (const auto& topic : request.topics) {
    auto& to = run->response.topics.emplace_back();
    to.topic = topic.topic;
    for (const auto& want : topic.partitions) {
      auto& refused = to.partitions.emplace_back();
      refused.partition = want.partition;
      refused.error_code = kafka::ErrorCode::kUnknownTopicOrPartition;
      const auto* info = shard.cluster().partition(topic.topic, want.partition);
      if (info == nullptr) continue;
      refused.error_code = kafka::ErrorCode::kInvalidRequest;
      if (!seen.insert(info->log_id).second) continue;
      lookups.push_back({shard.shard_of(info->log_id), info->log_id, run->response.topics.size() - 1,
                         to.partitions.size() - 1, want, deadline_us});
    }
  }
  for (const OffsetForLeaderEpochLookup& lookup : lookups) {
    run->add_part();
    ask(run, lookup);
  }
  run->part_done();
}

}  // namespace kontiki::broker
