#include "broker/api/records/produce_run.h"

#include "broker/cluster/cluster_view.h"
#include "broker/shard/shard_context.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker {

bool is_far_too_wide(const kafka::ProduceRequest& request, const metadata::Cluster& cluster) {
  constexpr std::size_t kUnknownPartitionsMax = 10'000;  // in one request: deleted ones, perhaps
  std::size_t count = 0;
  for (const auto& topic : request.topic_data) count += std::max<std::size_t>(topic.partition_data.size(), 1);
  return count > cluster.partition_count() + kUnknownPartitionsMax;
}

Slice for_log(Slice batch, std::size_t buffer_bytes) {
  const bool is_nearly_all = buffer_bytes - batch.size() <= buffer_bytes / 8;
  return is_nearly_all ? std::move(batch) : Slice::copy_of(batch.bytes());
}

kafka::ProduceResponse::Topic refusal_of(const kafka::ProduceRequest::Topic& topic, kafka::ErrorCode error,
                                         const std::optional<std::string>& message) {
  kafka::ProduceResponse::Topic refusals{
      .name = topic.name, .partition_responses = {}, .topic_id = topic.topic_id};
  for (const auto& partition : topic.partition_data) {
    auto& refusal = refusals.partition_responses.emplace_back();
    refusal.index = partition.index;
    refusal.error_code = error;
    refusal.base_offset = -1;
    refusal.error_message = message;
  }
  return refusals;
}

kafka::ProduceResponse refusal_of(ShardContext& shard, const kafka::ProduceRequest& request,
                                  kafka::ErrorCode error, const std::optional<std::string>& message) {
  kafka::ProduceResponse response;
  for (const auto& topic : request.topic_data) {
    response.responses.push_back(refusal_of(topic, error, message));
    for (std::size_t i = 0; i < topic.partition_data.size(); ++i) shard.count_error(error);
  }
  return response;
}

ProduceRun::ProduceRun(ShardContext& shard, std::int16_t acks, Respond<kafka::ProduceResponse> respond)
    : shard_(shard), acks_(acks), respond_(std::move(respond)) {}

std::size_t ProduceRun::add(const kafka::ProduceRequest::Topic& topic, bool new_topic, std::int32_t partition,
                            const std::optional<Slice>& batch) {
  if (new_topic) topics_.push_back({topic.name, topic.topic_id});
  const Bytes bytes = batch ? batch->bytes() : Bytes{};
  const auto view = RecordBatchView::parse(bytes);
  places_.push_back({.topic = static_cast<std::uint32_t>(topics_.size() - 1),
                     .partition = partition,
                     .messages = static_cast<std::uint32_t>(view ? std::max(view->record_count(), 1) : 1),
                     .bytes = static_cast<std::uint32_t>(bytes.size())});
  return places_.size() - 1;
}

void ProduceRun::answer(std::size_t place, ProduceResult&& result) {
  if (places_[place].result) return;
  --open_;
  places_[place].result = std::move(result);
}

void ProduceRun::finish() {
  count_by_topic();
  kafka::ErrorCode worst = kafka::ErrorCode::kNone;
  for (const Place& place : places_) {
    const kafka::ErrorCode error = place.error();
    shard_.count_error(error);
    if (error != kafka::ErrorCode::kNone && error != kafka::ErrorCode::kRequestTimedOut) worst = error;
  }
  if (acks_ != 0) return respond_(take_response());
  if (worst == kafka::ErrorCode::kNone) return respond_.none();
  respond_.close("a message produced with acks=0 was refused: " + kafka::to_string(worst));
}

// A redirection to the leader is no refusal, and a batch that timed out may still be written.
void ProduceRun::count_by_topic() {
  TopicMetrics* counted = nullptr;
  std::size_t topics = 0;
  for (const Place& place : places_) {
    if (place.topic == topics) {
      const metadata::Topic* topic = shard_.cluster().topic(topics_[topics++].name);
      counted = topic == nullptr ? nullptr : &shard_.topic_metrics()[topic->id];
    }
    if (counted == nullptr) continue;
    const kafka::ErrorCode error = place.error();
    if (error == kafka::ErrorCode::kNone) {
      shard_.metrics().produce_messages += place.messages;
      counted->produced_messages += place.messages;
      counted->produced_bytes += place.bytes;
    } else if (error != kafka::ErrorCode::kNotLeaderOrFollower &&
               error != kafka::ErrorCode::kRequestTimedOut) {
      counted->refused_messages += place.messages;
    }
  }
}

kafka::ProduceResponse ProduceRun::take_response() {
  kafka::ProduceResponse response;
  for (Topic& topic : topics_)
    response.responses.push_back(
        {.name = std::move(topic.name), .partition_responses = {}, .topic_id = topic.id});
  for (Place& place : places_) {
    auto& partition = response.responses[place.topic].partition_responses.emplace_back();
    partition.index = place.partition;
    partition.error_code = place.error();
    partition.base_offset = -1;
    if (!place.result) continue;
    ProduceResult& result = *place.result;
    partition.base_offset = result.base_offset;
    partition.log_append_time_ms = result.log_append_time_ms;
    partition.log_start_offset = result.log_start_offset;
    partition.records = std::move(result.records);
    partition.record_errors = std::move(result.bad_records);
    if (!result.message.empty()) partition.error_message = std::move(result.message);
    if (result.leader == kNoNode) continue;
    partition.current_leader = {result.leader.value, result.leader_epoch};
    name_leader(shard_.cluster(), respond_.listener(), result.leader.value, response.node_endpoints);
  }
  return response;
}

}  // namespace kontiki::broker
