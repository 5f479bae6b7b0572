// ShareFetch (API key 78): gives a member of a share group records that nobody else works on, waiting for them if
// there are none, and takes what it has done with others. See share_run.h.

#include "kafka/messages/share_fetch.h"

#include "broker/api/share_call.h"
#include "broker/cluster/cluster_view.h"
#include "broker/shard/live_settings.h"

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
         !place.answer.acquired.empty();
}

ShareFetchResponse::Partition show(SharePlace& place) {
  ShareFetchResponse::Partition shown;
  shown.partition_index = place.partition.partition;
  shown.error_code = place.error;
  const bool is_lost = place.acknowledges && place.error != ErrorCode::kNone && !place.answer.is_passed_on;
  shown.acknowledge_error_code = is_lost ? place.error : place.answer.acknowledge_error;
  if (!place.answer.acknowledge_message.empty())
    shown.acknowledge_error_message = std::move(place.answer.acknowledge_message);
  if (place.leader != kNoNode) shown.current_leader = {place.leader.value, place.leader_epoch};
  shown.records.emplace();
  if (place.error != ErrorCode::kNone) return shown;  // what was acquired is not committed
  shown.records.emplace(std::move(place.answer.batches));
  for (const share::Part& part : place.answer.acquired)
    shown.acquired_records.push_back({part.first.value, part.last.value, part.deliveries});
  return shown;
}

ShareFetchResponse fetch_answer(RequestShard& shard, metadata::Listener listener, std::int32_t lock_ms,
                                std::vector<SharePlace> places) {
  ShareFetchResponse response;
  response.acquisition_lock_timeout_ms = lock_ms;
  std::erase_if(places, [](const SharePlace& place) { return !is_news(place); });
  std::ranges::sort(places, {}, &SharePlace::partition);
  for (SharePlace& place : places) {
    if (response.responses.empty() || response.responses.back().topic_id != place.partition.topic)
      response.responses.push_back({place.partition.topic, {}});
    for (const Slice& batch : place.answer.batches) {
      shard.metrics().fetch_bytes += batch.size();
      shard.count_fetched(shard.cluster().topic(place.partition.topic), batch.size());
    }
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
  return request.max_records > 0 && !request.is_renew_ack && !call.is_final();
}

std::vector<SharePlace> places_of(ShareSessions& sessions, ShareSession& session, ShareCall& call,
                                  const ShareFetchRequest& request) {
  std::set<SharePartition> added;
  for (const auto& [partition, acknowledgements] : call.named)
    if (session.partitions.size() < ShareSession::kPartitionsMax &&
        session.partitions.insert(partition).second)
      added.insert(partition);
  std::set<SharePartition> forgotten;
  for (const auto& topic : request.forgotten_topics_data)
    for (const std::int32_t partition : topic.partitions)
      if (session.partitions.contains({topic.topic_id, partition}))
        forgotten.insert({topic.topic_id, partition});
  if (!forgotten.empty()) sessions.forget(call.group, call.member, forgotten);
  if (!takes_records(call, request)) return named_places(call);
  std::vector<SharePlace> places;
  for (const SharePartition& partition : session.in_turn()) {
    auto named = call.named.extract(partition);
    places.push_back({.partition = partition, .is_new = added.contains(partition)});
    if (named.empty()) continue;
    places.back().acknowledges = !named.mapped().empty();
    places.back().acknowledgements = std::move(named.mapped());
  }
  return places;
}

}  // namespace

void handle(const RequestContext& context, ShareFetchRequest request, Respond<ShareFetchResponse> respond) {
  RequestShard& shard = context.shard;
  const auto waiting = std::make_shared<Respond<ShareFetchResponse>>(std::move(respond));
  const auto refuse = [&shard, waiting](ErrorCode error) {
    shard.count_error(error);
    ShareFetchResponse response;
    response.error_code = error;
    (*waiting)(response);
  };
  auto [call, error] = share_call(shard, request);
  if (error != ErrorCode::kNone) return refuse(error);
  if (!is_sound(request, call)) return refuse(ErrorCode::kInvalidRequest);
  const BrokerLimits& limits = shard.options().limits;
  const std::int64_t wait_us =
      std::clamp<std::int64_t>(std::int64_t{request.max_wait_ms} * 1000, 0, limits.fetch_wait_us_max);
  const auto sessions = ShareSessions::of(context);
  const auto [session, why_not] = sessions->use(call.group, call.member, call.epoch);
  if (session == nullptr) {
    // Whoever is told at once asks again at once.
    const bool is_full = why_not == ErrorCode::kShareSessionLimitReached;
    if (!is_full) return refuse(why_not);
    shard.deadlines().after(wait_us, [refuse, why = why_not] { refuse(why); });
    return;
  }

  const metadata::GroupSettings settings = group_settings(shard.cluster(), call.group, shard.options());
  const bool wants_records = takes_records(call, request);
  auto places = places_of(*sessions, *session, call, request);
  ShareRun::Options options{
      .request = {.renews = request.is_renew_ack,
                  .records_max = wants_records ? request.max_records : 0,
                  .bytes_max = std::min(static_cast<std::size_t>(std::max(request.max_bytes, 0)),
                                        limits.fetch_response_bytes_max)},
      .wait_us = wants_records ? wait_us : 0};
  auto done = [&shard, waiting,
               lock_ms = settings.record_lock_duration_ms](std::vector<SharePlace> answered) {
    (*waiting)(fetch_answer(shard, waiting->listener(), lock_ms, std::move(answered)));
  };
  begin_share(context, sessions, *session, call, std::move(options), std::move(places), waiting,
              std::move(done));
}

}  // namespace kontiki::broker
