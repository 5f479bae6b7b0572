// WriteTxnMarkers (API key 27): `kafka-transactions.sh abort` aborts an open transaction in one partition. As in
// Kafka, the coordinator does not learn of it. Our coordinators use peer calls, so a commit is refused here.

#include "kafka/messages/write_txn_markers.h"

#include "base/log.h"
#include "broker/api/handlers.h"
#include "broker/api/pending_response.h"
#include "broker/replicas/partition_host.h"
#include "metadata/names.h"

#include <set>
#include <utility>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;

void abort_in_partition(PartitionHost* host, TransactionEvent abort,
                        std::move_only_function<void(ErrorCode)> done) {
  if (host == nullptr || !host->serves()) return done(ErrorCode::kNotLeaderOrFollower);
  const auto* newest = host->partition().transactions().known().find(abort.producer);
  if (newest == nullptr) return done(ErrorCode::kUnknownProducerId);
  if (newest->epoch != abort.epoch) return done(ErrorCode::kInvalidProducerEpoch);
  abort.number = newest->number;
  if (newest->is_open)
    log(LogLevel::kWarning, "Partition {}-{}: an administrator aborts the transaction of producer {}.",
        host->name().topic, host->name().partition, abort.producer.value);
  host->tell(abort, [done = std::move(done)](bool is_in_log) mutable {
    done(is_in_log ? ErrorCode::kNone : ErrorCode::kNotLeaderOrFollower);
  });
}

}  // namespace

void handle(const RequestContext& context, kafka::WriteTxnMarkersRequest request,
            Respond<kafka::WriteTxnMarkersResponse> respond) {
  ShardContext& shard = context.shard;
  const auto run = pending_response(shard, std::move(respond));
  std::set<std::pair<std::int64_t, LogId>> seen;  // each marker is an entry of the log
  for (const auto& marker : request.markers) {
    auto& results = run->response.markers.emplace_back();
    results.producer_id = marker.producer_id;
    const TransactionEvent abort{.kind = TransactionEvent::Kind::kAbort,
                                 .producer = ProducerId(marker.producer_id),
                                 .epoch = marker.producer_epoch};
    for (const auto& topic : marker.topics) {
      auto& to = results.topics.emplace_back();
      to.name = topic.name;
      to.partitions.reserve(topic.partition_indexes.size());  // the callbacks point to the elements
      for (const std::int32_t number : topic.partition_indexes) {
        to.partitions.push_back({.partition_index = number});
        ErrorCode* result = &to.partitions.back().error_code;
        const auto* info = shard.cluster().partition(topic.name, number);
        if (metadata::is_internal_topic(topic.name))
          *result = ErrorCode::kInvalidTopicException;
        else if (info == nullptr)
          *result = ErrorCode::kUnknownTopicOrPartition;
        else if (marker.transaction_result || !seen.emplace(marker.producer_id, info->log_id).second)
          *result = ErrorCode::kInvalidRequest;
        if (*result != ErrorCode::kNone) continue;
        run->add_part();
        shard.to_shard(shard.shard_of(info->log_id),
                       [=, id = info->log_id, home = shard.number()](ShardContext& at) {
                         abort_in_partition(at.host(id), abort, [=, &at](ErrorCode error) {
                           at.to_shard(home, [=](ShardContext&) {
                             *result = error;
                             run->part_done();
                           });
                         });
                       });
      }
    }
  }
  run->part_done();
}

}  // namespace kontiki::broker
