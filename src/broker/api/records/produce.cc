// Produce (API key 0): appends record batches to partitions.
//
// acks=-1 and acks=1 are both answered when a majority of the replicas has the batch on disk: stronger than
// acks=1 asks for, and no slower than the slower of two flushes. acks=0 gets no answer; if a batch is refused
// the connection is closed, which is the only sign that the protocol leaves.

#include "broker/api/handlers.h"
#include "broker/api/records/produce_runs.h"
#include "broker/api/records/transactional_produce.h"
#include "broker/cluster/cluster_node.h"
#include "broker/cluster/cluster_view.h"
#include "broker/cluster/gone_topics.h"
#include "broker/replicas/saved_times.h"
#include "broker/shard/shard_context.h"
#include "metadata/names.h"

#include <boost/container/flat_map.hpp>
#include <boost/container/small_vector.hpp>

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::int32_t kTimeoutMsMax = 300'000;

// A batch on its way to its partition.
struct Delivery {
  LogId log_id;
  Slice batch;
  std::size_t place = 0;  // in the ProduceRun
};

std::int64_t timeout_us(std::int32_t timeout_ms) {
  return std::clamp<std::int64_t>(timeout_ms, 1, kTimeoutMsMax) * 1000;
}

// What is wrong with the batch before anyone looks up its partition.
kafka::ErrorCode check_batch(const std::optional<Slice>& records, std::int16_t version) {
  if (!records || records->empty()) return kafka::ErrorCode::kInvalidRecord;
  const auto batch = RecordBatchView::parse(records->bytes());
  if (batch && batch->codec() == Codec::kZstd && version < 7)
    return kafka::ErrorCode::kUnsupportedCompressionType;
  return kafka::ErrorCode::kNone;
}

// Most requests have one batch, and need no memory for these.
using Deliveries = boost::container::small_vector<Delivery, 1>;
using DeliveriesByShard = boost::container::small_flat_map<std::size_t, Deliveries, 1>;
using PlacesById = std::map<TopicId, std::vector<std::size_t>>;

// A batch for a topic that turns out to be new is refused all the same: later batches may have passed it.
void refuse_unknown_ids(ShardContext& shard, std::uint64_t run_id, PlacesById unknown) {
  std::vector<TopicId> ids;
  for (const auto& one : unknown) ids.push_back(one.first);
  shard.gone_topics().check(std::move(ids), [&shard, run_id, unknown = std::move(unknown)] {
    for (const auto& [id, places] : unknown) {
      const auto error = shard.gone_topics().has(id) ? kafka::ErrorCode::kUnknownTopicId
                                                     : kafka::ErrorCode::kNotLeaderOrFollower;
      for (const std::size_t place : places)
        shard.produces().answer(run_id, place, {.error = error, .message = {}});
    }
  });
}

// On the shard of the partitions. `transactional`: null without a transactional id.
void deliver(ShardContext& shard, std::size_t home, std::uint64_t run_id, std::int64_t deadline_us,
             Deliveries& deliveries, TransactionalProduce* transactional) {
  for (Delivery& delivery : deliveries) {
    // With numbers of 32 bits the function needs no memory of its own.
    ProduceDone done = [&shard, run_id, back = static_cast<std::uint32_t>(home),
                        place = static_cast<std::uint32_t>(delivery.place)](ProduceResult&& result) {
      if (back == shard.number()) return shard.produces().answer_later(run_id, place, std::move(result));
      shard.post_to_shard(back, [run_id, place, result = std::move(result)](ShardContext& at) mutable {
        at.produces().answer_later(run_id, place, std::move(result));
      });
    };
    PartitionHost* host = shard.host(delivery.log_id);
    if (host != nullptr) {
      if (transactional != nullptr)
        transactional->produce(*host, delivery.batch, deadline_us, std::move(done));
      else
        host->produce(delivery.batch, deadline_us, std::move(done));
      continue;
    }
    const ShardContext::Leader leader = shard.other_leader_of(delivery.log_id);
    ProduceResult result{
        .error = kafka::ErrorCode::kNotLeaderOrFollower, .message = {}, .leader = leader.node};
    if (leader.node != kNoNode) result.leader_epoch = leader_epoch_of(leader.term);
    done(std::move(result));
  }
  if (transactional != nullptr) transactional->ask_coordinator(shard);
}

std::unique_ptr<TransactionalProduce> transactional_of(const kafka::ProduceRequest& request,
                                                       std::int16_t version) {
  if (!request.transactional_id) return nullptr;
  return std::make_unique<TransactionalProduce>(*request.transactional_id, version);
}

}  // namespace

void handle(const RequestContext& context, kafka::ProduceRequest request,
            Respond<kafka::ProduceResponse> respond) {
  ShardContext& shard = context.shard;
  if (is_far_too_wide(request, shard.cluster()))
    return respond.close("Produce for far more partitions than there are");
  auto made = std::make_unique<ProduceRun>(shard, request.acks, std::move(respond));
  ProduceRun& run = *made;
  const std::uint64_t run_id = shard.new_run_id();
  const std::int16_t version = context.version();
  shard.produces().add(run_id, std::move(made));

  DeliveriesByShard by_shard;
  std::vector<std::pair<std::size_t, kafka::ErrorCode>> refused;
  PlacesById unknown;
  const bool acks_known = request.acks >= -1 && request.acks <= 1;
  const bool is_one_batch =
      request.topic_data.size() == 1 && request.topic_data.front().partition_data.size() == 1;
  std::set<LogId> seen;
  std::size_t places = 0;
  for (auto& topic : request.topic_data) {
    bool new_topic = true;
    for (auto& partition : topic.partition_data) {
      const std::size_t place =
          run.add(topic, std::exchange(new_topic, false), partition.index, partition.records);
      ++places;
      if (topic.name.empty() && version >= kafka::kProduceByIdSince) {
        unknown[topic.topic_id].push_back(place);
        continue;
      }
      const auto* info = shard.cluster().partition(topic.name, partition.index);
      kafka::ErrorCode error = check_batch(partition.records, version);
      if (info == nullptr) error = kafka::ErrorCode::kUnknownTopicOrPartition;
      if (metadata::is_internal_topic(topic.name)) error = kafka::ErrorCode::kInvalidTopicException;
      if (!acks_known) error = kafka::ErrorCode::kInvalidRequiredAcks;
      // One batch per partition and request: the protocol says so since version 3.
      if (error == kafka::ErrorCode::kNone && !is_one_batch && !seen.insert(info->log_id).second &&
          !keeps_saved_append_times(shard.cluster(), topic.name))
        error = kafka::ErrorCode::kInvalidRecord;
      if (error != kafka::ErrorCode::kNone)
        refused.emplace_back(place, error);
      else
        by_shard[shard.shard_of(info->log_id)].push_back(
            {info->log_id, for_log(std::move(*partition.records), context.buffer_bytes), place});
    }
  }
  run.set_places(places);
  if (places == 0) return shard.produces().end(run_id);
  if (refused.empty() && by_shard.size() == 1) context.work_shard = by_shard.begin()->first;
  // A batch may wait so long for its place in the log. What has one is answered after so long with acks=-1,
  // as in Kafka; others would send again what is written, and only takes its time.
  const std::int64_t wait_us = timeout_us(request.timeout_ms);
  const std::int64_t answer_us = request.acks == -1 ? wait_us : timeout_us(kTimeoutMsMax);
  const std::int64_t now_us = shard.clock().monotonic_us();
  run.keep_deadline(shard.produces().end_after(run_id, now_us, answer_us));

  // From here on the run may end at any answer.
  for (const auto& [place, why] : refused)
    shard.produces().answer(run_id, place, {.error = why, .message = {}});
  if (!unknown.empty()) refuse_unknown_ids(shard, run_id, std::move(unknown));
  const std::int64_t deadline_us = now_us + wait_us;
  for (auto& [number, deliveries] : by_shard) {
    auto transactional = transactional_of(request, version);
    if (number == shard.number()) {
      deliver(shard, number, run_id, deadline_us, deliveries, transactional.get());
      continue;
    }
    shard.post_to_shard(number, [home = shard.number(), run_id, deadline_us, batches = std::move(deliveries),
                                 transactional = std::move(transactional)](ShardContext& at) mutable {
      deliver(at, home, run_id, deadline_us, batches, transactional.get());
    });
  }
}

}  // namespace kontiki::broker
