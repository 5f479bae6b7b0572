// ShareFetch (API key 78): gives a member of a share group records that nobody else works on, waiting for them if
// there are none, and takes what it has done with others. See share_run.h.

#include "kafka/messages/share_fetch.h"

#include "broker/api/queues/share_call.h"
#include "broker/api/queues/unsent_records.h"
#include "broker/cluster/cluster_view.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using kafka::ShareFetchRequest;
using kafka::ShareFetchResponse;

// What the client does not hear of has not changed, and no acknowledgement of it was lost.
bool is_news(const SharePlace& place) {
  return place.is_new || place.acknowledges || place.error != ErrorCode::kNone ||
         !place.answer.acquired.empty() || place.answer.is_over_limit || place.answer.is_damaged;
}

ShareFetchResponse::Partition show(SharePlace& place) {
  ShareFetchResponse::Partition shown;
  shown.partition_index = place.partition.partition;
  shown.error_code = place.error;
  if (place.error == ErrorCode::kTopicAuthorizationFailed)
    shown.error_message = place.answer.acknowledge_message;
  const bool is_lost = place.acknowledges && place.error != ErrorCode::kNone && !place.answer.is_passed_on;
  shown.acknowledge_error_code = is_lost ? place.error : place.answer.acknowledge_error;
  if (!place.answer.acknowledge_message.empty())
    shown.acknowledge_error_message = std::move(place.answer.acknowledge_message);
  if (place.leader != kNoNode) shown.current_leader = {place.leader.value, place.leader_epoch};
  if (place.error == ErrorCode::kNone && place.answer.is_damaged) {
    shown.error_code = ErrorCode::kKafkaStorageError;
    shown.error_message = "The next records are damaged; `kontiki cluster health` says how to go on.";
  }
  // Java's consumer logs this error and goes on. It would throw at one that it does not expect.
  if (place.error == ErrorCode::kNone && place.answer.is_over_limit) {
    shown.error_code = ErrorCode::kUnknownServerError;
    shown.error_message =
        "The share group has too many locked or unfinished records in this partition: acknowledge some, or add partitions.";
  }
  shown.records.emplace();
  if (place.error != ErrorCode::kNone) return shown;  // what was acquired is not committed
  shown.records.emplace(std::move(place.answer.batches));
  for (const share::Part& part : place.answer.acquired)
    shown.acquired_records.push_back({part.first.value, part.last.value, part.deliveries});
  return shown;
}

ShareFetchResponse fetch_answer(ShardContext& shard, metadata::Listener listener, std::int32_t lock_ms,
                                std::vector<SharePlace> places) {
  ShareFetchResponse response;
  response.acquisition_lock_timeout_ms = lock_ms;
  std::erase_if(places, [](const SharePlace& place) { return !is_news(place); });
  std::ranges::sort(places, {}, &SharePlace::partition);
  for (SharePlace& place : places) {
    if (response.responses.empty() || response.responses.back().topic_id != place.partition.topic)
      response.responses.push_back({place.partition.topic, {}});
    ready_batches(shard, place);
    const auto& shown = response.responses.back().partitions.emplace_back(show(place));
    shard.count_error(shown.error_code);
    shard.count_error(shown.acknowledge_error_code);
    if (place.leader != kNoNode)
      name_leader(shard.cluster(), listener, place.leader.value, response.node_endpoints);
  }
  return response;
}

// A request that renews locks does not wait for records: that would take the time that it asks for.
bool is_sound(const ShareFetchRequest& request, const ShareCall& call) {
  const bool wants_records = request.max_bytes != 0 || request.min_bytes != 0 || request.max_records != 0 ||
                             request.max_wait_ms != 0;
  if (request.is_renew_ack && wants_records) return false;
  return call.epoch != ShareSessions::kFirst || !call.acknowledges();
}

// Acknowledgements of a partition that the request forgets count, too. Such a request gets no records.
bool takes_records(const ShareCall& call, const ShareFetchRequest& request) {
  for (const auto& topic : request.forgotten_topics_data)
    for (const std::int32_t partition : topic.partitions) {
      const auto named = call.named.find({topic.topic_id, partition});
      if (named != call.named.end() && !named->second.empty()) return false;
    }
  return request.max_records > 0 && request.max_bytes != 0 && !request.is_renew_ack && !call.is_final();
}

}  // namespace

void handle(const RequestContext& context, ShareFetchRequest request, Respond<ShareFetchResponse> respond) {
  ShardContext& shard = context.shard;
  const auto waiting = std::make_shared<Respond<ShareFetchResponse>>(std::move(respond));
  const auto refuse = [&shard, waiting](ErrorCode error) {
    shard.count_error(error);
    ShareFetchResponse response;
    response.error_code = error;
    (*waiting)(response);
  };
  auto [call, error] = share_call(request);
  if (error != ErrorCode::kNone) return refuse(error);
  if (!is_sound(request, call)) return refuse(ErrorCode::kInvalidRequest);
  const BrokerLimits& limits = shard.options().limits;
  const std::int64_t wait_us =
      std::clamp<std::int64_t>(std::int64_t{request.max_wait_ms} * 1000, 0, limits.fetch_wait_us_max);
  const bool wants_records = takes_records(call, request);
  call.adds_named = true;
  for (const auto& topic : request.forgotten_topics_data)
    for (const std::int32_t partition : topic.partitions)
      call.forgotten.push_back({topic.topic_id, partition});
  ShareRun::Options options{
      .request = {.renews = request.is_renew_ack,
                  .records_max = wants_records ? request.max_records : 0,
                  .bytes_max = std::min(static_cast<std::size_t>(std::max(request.max_bytes, 0)),
                                        limits.fetch_response_bytes_max)},
      .wait_us = wants_records ? wait_us : 0,
      .bytes_min = static_cast<std::size_t>(std::max(request.min_bytes, 0)),
      .is_behind = waiting->is_behind()};
  auto done = [&shard, waiting, refuse, wait_us, group = call.group,
               member = call.member](ShareOutcome outcome) {
    if (auto cut = giving_back(shard, group, member, outcome.places)) waiting->when_cut(std::move(cut));
    if (outcome.error == ErrorCode::kNone)
      return (*waiting)(fetch_answer(shard, waiting->listener(), outcome.lock_ms, std::move(outcome.places)));
    if (outcome.error != ErrorCode::kShareSessionLimitReached) return refuse(outcome.error);
    // A client that is refused at once asks again at once.
    shard.deadlines().after(wait_us, [refuse] { refuse(ErrorCode::kShareSessionLimitReached); });
  };
  run_share(
      context, std::move(call), std::move(options), [waiting] { return waiting->wanted(); }, std::move(done));
}

}  // namespace kontiki::broker
