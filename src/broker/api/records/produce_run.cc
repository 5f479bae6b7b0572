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

ProduceRun::ProduceRun(ShardContext& shard, std::int16_t acks, std::string remote,
                       Respond<kafka::ProduceResponse> respond)
    : shard_(shard), acks_(acks), remote_(std::move(remote)), respond_(std::move(respond)) {}

std::size_t ProduceRun::add(const kafka::ProduceRequest::Topic& topic, bool new_topic, std::int32_t partition,
                            const std::optional<Slice>& batch) {
  auto& topics = response_.responses;
  if (new_topic)
    topics.push_back({.name = topic.name, .partition_responses = {}, .topic_id = topic.topic_id});
  auto& partitions = topics.back().partition_responses;
  auto& added = partitions.emplace_back();
  added.index = partition;
  added.error_code = kafka::ErrorCode::kRequestTimedOut;  // unless somebody answers
  added.base_offset = -1;
  const Bytes bytes = batch ? batch->bytes() : Bytes{};
  const auto view = RecordBatchView::parse(bytes);
  places_.push_back({topics.size() - 1, partitions.size() - 1,
                     static_cast<std::uint32_t>(view ? std::max(view->record_count(), 1) : 1),
                     static_cast<std::uint32_t>(bytes.size())});
  return places_.size() - 1;
}

void ProduceRun::answer(std::size_t place, ProduceResult result) {
  Place& answered = places_[place];
  if (std::exchange(answered.answered, true)) return;
  --open_;
  auto& partition = at(answered);
  partition.error_code = result.error;
  partition.base_offset = result.base_offset;
  partition.log_append_time_ms = result.log_append_time_ms;
  partition.log_start_offset = result.log_start_offset;
  partition.records = std::move(result.records);
  for (const std::int32_t record : result.bad_records)
    partition.record_errors.push_back({record, result.message});
  if (!result.message.empty()) partition.error_message = std::move(result.message);
  if (result.leader != kNoNode) partition.current_leader = {result.leader.value, result.leader_epoch};
}

void ProduceRun::finish() {
  shard_.deadlines().cancel(timer_);
  count_by_topic();
  kafka::ErrorCode worst = kafka::ErrorCode::kNone;
  for (const auto& topic : response_.responses)
    for (const auto& partition : topic.partition_responses) {
      shard_.count_error(partition.error_code);
      const bool timed_out = partition.error_code == kafka::ErrorCode::kRequestTimedOut;
      if (partition.error_code != kafka::ErrorCode::kNone && !timed_out) worst = partition.error_code;
    }
  if (acks_ != 0) {
    name_leaders();
    return respond_(response_);
  }
  if (worst == kafka::ErrorCode::kNone) return respond_.none();
  respond_.close("a message produced with acks=0 was refused: " + kafka::to_string(worst));
}

// A redirection to the leader is no refusal, and a batch that timed out may still be written.
void ProduceRun::count_by_topic() {
  TopicMetrics* counted = nullptr;
  for (const Place& place : places_) {
    if (place.partition == 0) {
      const metadata::Topic* topic = shard_.cluster().topic(response_.responses[place.topic].name);
      counted = topic == nullptr ? nullptr : &shard_.topic_metrics()[topic->id];
    }
    if (counted == nullptr) continue;
    const kafka::ErrorCode error = at(place).error_code;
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

void ProduceRun::name_leaders() {
  for (const auto& topic : response_.responses)
    for (const auto& partition : topic.partition_responses)
      name_leader(shard_.cluster(), respond_.listener(), partition.current_leader.leader_id,
                  response_.node_endpoints);
}

}  // namespace kontiki::broker
