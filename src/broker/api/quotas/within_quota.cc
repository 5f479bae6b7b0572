#include "broker/api/quotas/within_quota.h"

#include "broker/api/quotas/throttle.h"
#include "broker/api/records/fetch_sessions.h"
#include "broker/api/records/produce_run.h"
#include "broker/shard/shard_context.h"
#include "kafka/messages/fetch.h"
#include "kafka/messages/produce.h"
#include "kafka/messages/share_fetch.h"
#include "kafka/messages/take_jobs.h"
#include "model/record_batch.h"

#include <algorithm>

namespace kontiki::broker {
namespace {

template <class Partitions>
std::size_t record_bytes_in(const Partitions& partitions) {
  std::size_t bytes = 0;
  for (const auto& partition : partitions)
    if (partition.records) bytes += partition.records->size();
  return bytes;
}

template <class Request>
void cut_to_quota(const Throttle& throttle, Request& request) {
  request.max_bytes = std::min(request.max_bytes, throttle.fetch_bytes_max());
  if (request.max_wait_ms > 0) request.max_wait_ms = std::max(request.max_wait_ms - throttle.waited_ms(), 0);
}

// Kafka's answer names no partition. Clients know it by its throttle time, which must not be 0.
kafka::FetchResponse denied_fetch(const RequestContext& context, const kafka::FetchRequest& request) {
  kafka::FetchResponse response;
  response.throttle_time_ms = std::max(context.throttle->pause_ms(metadata::kConsumerBytes), 1);
  if (request.session_epoch <= 0) return response;
  // The client counts the request as a step of its session.
  const auto opened =
      context.shard.sessions().open(request, context.version(), context.shard.clock().monotonic_us());
  response.error_code = opened.error;
  response.session_id = opened.session_id;
  context.shard.count_error(opened.error);
  return response;
}

// The broker drops a repeat of an idempotent producer, and a producer with acks=0 repeats nothing.
bool would_be_repeated(const kafka::ProduceRequest& request) {
  if (request.acks == 0 || request.topic_data.empty() || request.topic_data.front().partition_data.empty())
    return false;
  const auto& records = request.topic_data.front().partition_data.front().records;
  if (!records) return false;
  const auto batch = RecordBatchView::parse(records->bytes());
  return batch && batch->producer_id() == kNoProducer;
}

}  // namespace

bool keep_within_quota(const RequestContext& context, kafka::ProduceRequest& request,
                       Respond<kafka::ProduceResponse>& respond) {
  // A late batch could follow what the producer's successor has written. With acks=0 a producer counts it as sent.
  if (context.throttle->is_denied() || (context.throttle->is_abandoned() && request.acks != 0)) {
    auto response = refusal_of(context.shard, request, kafka::ErrorCode::kThrottlingQuotaExceeded);
    response.throttle_time_ms = context.throttle->pause_ms(metadata::kProducerBytes);
    respond(response);
    return false;
  }
  const bool is_pipelined = would_be_repeated(request);
  if (is_pipelined && context.throttle->is_sent_back()) {
    // librdkafka does not retry THROTTLING_QUOTA_EXCEEDED.
    respond(refusal_of(context.shard, request, kafka::ErrorCode::kNotEnoughReplicas));
    return false;
  }
  if (is_pipelined) context.throttle->pipelined(request.timeout_ms);
  context.throttle->set_produce_timeout(request.timeout_ms);
  respond.amend([throttle = context.throttle, is_pipelined](kafka::ProduceResponse& response) {
    if (is_pipelined) throttle->pipelined_answered();
    response.throttle_time_ms = throttle->pause_ms(metadata::kProducerBytes);
  });
  return true;
}

bool keep_within_quota(const RequestContext& context, kafka::FetchRequest& request,
                       Respond<kafka::FetchResponse>& respond) {
  // A follower that stops has to name the leader, and that takes no records.
  const bool is_sent_away = context.shard.rack_consumers().is_sent_away(context.connection);
  if (context.throttle->is_denied() && !is_sent_away) {
    respond(denied_fetch(context, request));
    return false;
  }
  cut_to_quota(*context.throttle, request);
  respond.amend([throttle = context.throttle](kafka::FetchResponse& response) {
    for (const auto& topic : response.responses) throttle->fetched(record_bytes_in(topic.partitions));
    response.throttle_time_ms = throttle->pause_ms(metadata::kConsumerBytes);
  });
  return true;
}

// The answer has no throttle time: Java would keep its acknowledgements back for so long.
bool keep_within_quota(const RequestContext& context, kafka::ShareFetchRequest& request,
                       Respond<kafka::ShareFetchResponse>& respond) {
  if (context.throttle->is_denied()) request.max_records = 0;
  cut_to_quota(*context.throttle, request);
  respond.amend([throttle = context.throttle](const kafka::ShareFetchResponse& response) {
    for (const auto& topic : response.responses) throttle->fetched(record_bytes_in(topic.partitions));
  });
  return true;
}

// A denied take only learns whether there are jobs.
bool keep_within_quota(const RequestContext& context, kafka::TakeJobsRequest& request,
                       Respond<kafka::TakeJobsResponse>& respond) {
  if (request.action != kafka::TakeJobsRequest::kTake) return true;
  if (context.throttle->is_denied()) request.action = kafka::TakeJobsRequest::kWatch;
  cut_to_quota(*context.throttle, request);
  respond.amend([throttle = context.throttle](const kafka::TakeJobsResponse& response) {
    throttle->fetched(record_bytes_in(response.partitions));
  });
  return true;
}

}  // namespace kontiki::broker
