// DeleteRecords (API key 21): moves the start of partitions' logs. Asked of their leaders.

#include "kafka/messages/delete_records.h"

#include "broker/admin/admin_timeout.h"
#include "broker/api/handlers.h"
#include "broker/api/pending_response.h"
#include "broker/replicas/partition_host.h"
#include "metadata/names.h"

#include <map>
#include <memory>
#include <unordered_set>
#include <utility>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;

using PendingDeletions = PendingResponse<kafka::DeleteRecordsResponse>::Shared;

struct WantedDeletion {
  LogId log_id;
  Offset offset;
  std::size_t topic;      // place in the response
  std::size_t partition;  // likewise
};

void start(const PendingDeletions& run, const WantedDeletion& wanted, std::int64_t deadline_us) {
  run->add_part();
  // The answer comes home from the partition's shard; what is counted is touched here only.
  auto done = [run, wanted, home = run->shard.number()](ShardContext& at, ErrorCode error, Offset start) {
    at.to_shard(home, [run, wanted, error, start](ShardContext&) {
      auto& answer = run->response.topics[wanted.topic].partitions[wanted.partition];
      answer.error_code = error;
      answer.low_watermark = start.value;
      run->part_done();
    });
  };
  run->shard.to_shard(
      run->shard.shard_of(wanted.log_id), [wanted, deadline_us, done = std::move(done)](ShardContext& at) {
        PartitionHost* host = at.host(wanted.log_id);
        if (host == nullptr) return done(at, ErrorCode::kNotLeaderOrFollower, kNoOffset);
        host->delete_records(wanted.offset, deadline_us,
                             [&at, done](ErrorCode error, Offset start) { done(at, error, start); });
      });
}

}  // namespace

void handle(const RequestContext& context, kafka::DeleteRecordsRequest request,
            Respond<kafka::DeleteRecordsResponse> respond) {
  ShardContext& shard = context.shard;
  const auto run = pending_response(shard, std::move(respond));
  const std::int64_t deadline_us = shard.clock().monotonic_us() + admin_timeout_us(request.timeout_ms);
  std::vector<WantedDeletion> found;
  std::unordered_set<LogId> seen;  // each deletion is an entry of the log
  for (const auto& topic : request.topics) {
    auto& to = run->response.topics.emplace_back();
    to.name = topic.name;
    for (const auto& wanted : topic.partitions) {
      auto& answer = to.partitions.emplace_back();
      answer.partition_index = wanted.partition_index;
      answer.low_watermark = -1;
      answer.error_code = ErrorCode::kUnknownTopicOrPartition;
      const auto* info = shard.cluster().partition(topic.name, wanted.partition_index);
      if (metadata::is_internal_topic(topic.name))
        answer.error_code = ErrorCode::kInvalidTopicException;
      else if (info != nullptr && !seen.insert(info->log_id).second)
        answer.error_code = ErrorCode::kInvalidRequest;
      else if (info != nullptr)
        found.push_back(
            {info->log_id, Offset(wanted.offset), run->response.topics.size() - 1, to.partitions.size() - 1});
    }
  }
  for (const WantedDeletion& wanted : found) start(run, wanted, deadline_us);
  run->part_done();
}

}  // namespace kontiki::broker
