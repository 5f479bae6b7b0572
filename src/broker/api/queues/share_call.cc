#include "broker/api/queues/share_call.h"

#include "broker/api/queues/takers.h"
#include "broker/api/run_table.h"
#include "broker/queue/batch_cutter.h"
#include "broker/shard/live_settings.h"
#include "metadata/settings/queue_rules.h"
#include "metadata/settings/topic_configs.h"

#include <algorithm>
#include <memory>

namespace kontiki::broker {
namespace {

constexpr std::size_t kShareMemberIdMax = 36;  // as for ShareGroupHeartbeat

SharePlace place_of(ShareCall& call, const SharePartition& partition) {
  SharePlace place{.partition = partition};
  if (const auto named = call.named.find(partition); named != call.named.end())
    place.acknowledgements = std::move(named->second);
  place.acknowledges = !place.acknowledgements.empty();
  return place;
}

std::vector<SharePlace> places_of(ShareCall& call, const ShareSessions::Turn& turn, bool takes_records) {
  std::vector<SharePlace> places;
  if (!takes_records)
    for (const auto& [partition, acknowledgements] : call.named) places.push_back(place_of(call, partition));
  for (const SharePartition& partition : turn.partitions) {
    places.push_back(place_of(call, partition));
    places.back().is_new = turn.added.contains(partition);
  }
  return places;
}

// A session has partitions that the request does not name, so no permit() can do this.
void refuse_forbidden(const Caller& caller, std::vector<SharePlace>& places) {
  for (SharePlace& place : places) {
    const metadata::Topic* topic = caller.cluster().topic(place.partition.topic);
    if (topic != nullptr &&
        !caller.may(metadata::AclOperation::kRead, metadata::AclResource::kTopic, topic->name)) {
      place.error = kafka::ErrorCode::kTopicAuthorizationFailed;
      place.answer.acknowledge_message = caller.denial(false);
    }
  }
}

// An answer names one lock time for the records of all its topics.
std::optional<std::int32_t> shortest_lock_ms(const ShardContext& shard, const std::string& group,
                                             const std::vector<SharePlace>& places) {
  std::optional<std::int32_t> shortest;
  for (const SharePlace& place : places)
    if (!place.answer.acquired.empty())
      shortest = std::min(shortest.value_or(INT32_MAX),
                          lock_ms_in(shard, group, shard.cluster().topic(place.partition.topic)));
  return shortest;
}

}  // namespace

bool ShareCall::acknowledges() const {
  return std::ranges::any_of(named, [](const auto& one) { return !one.second.empty(); });
}

kafka::ErrorCode check_share_call(const ShareCall& call) {
  const bool is_named =
      !call.group.empty() && !call.member.empty() && call.member.size() <= kShareMemberIdMax;
  const bool is_in_bounds =
      call.epoch >= ShareSessions::kFinal && call.named.size() <= ShareSessions::kPartitionsMax;
  return is_named && is_in_bounds ? kafka::ErrorCode::kNone : kafka::ErrorCode::kInvalidRequest;
}

std::int32_t lock_ms_in(const ShardContext& shard, const std::string& group, const metadata::Topic* topic) {
  if (topic != nullptr && metadata::readable_topic_config(topic->configs, metadata::kQueueEnable) == "true")
    return std::stoi(std::string(metadata::readable_topic_config(topic->configs, metadata::kQueueLock)));
  return group_settings(shard.cluster(), group, shard.options()).record_lock_duration_ms;
}

void ready_batches(ShardContext& shard, SharePlace& place) {
  if (place.answer.batches.empty()) return;
  const metadata::Topic* topic = shard.cluster().topic(place.partition.topic);
  for (std::size_t i = 0; i < place.answer.batches.size(); ++i) {
    Slice& batch = place.answer.batches[i];
    if (topic != nullptr && i >= place.answer.cut_batches) {
      const LogId id = topic->partitions.at(static_cast<std::size_t>(place.partition.partition)).log_id;
      batch = shard.batch_cutter().cut(id, batch, place.answer.acquired);
    }
    shard.metrics().fetch_bytes += batch.size();
    shard.count_fetched(topic, batch.size());
  }
}

void run_share(const RequestContext& context, ShareCall call, ShareRun::Options options,
               std::function<bool()> is_wanted, std::move_only_function<void(ShareOutcome)> done) {
  ShardContext& shard = context.shard;
  // A request names no topic while its session stays as it is. A queue has the name of its group.
  const std::int32_t lock_ms =
      lock_ms_in(shard, call.group,
                 call.named.empty() ? shard.cluster().topic(call.group)
                                    : shard.cluster().topic(call.named.begin()->first.topic));
  const std::uint64_t id = shard.new_run_id();
  ShareSessions::Step step{
      .member = {call.group, call.member},
      .epoch = call.epoch,
      .forgotten = std::move(call.forgotten),
      .takes_records = options.request.records_max > 0,
      .run = {shard.number(), id},
      .locks_end_us = shard.clock().monotonic_us() + options.wait_us + std::int64_t{lock_ms} * 1000};
  if (call.adds_named)
    for (const auto& [partition, acknowledgements] : call.named) step.added.push_back(partition);

  auto begin = [&shard, id, lock_ms, caller = context.caller, call = std::move(call),
                options = std::move(options), is_wanted = std::move(is_wanted),
                done = std::move(done)](const ShareSessions::Turn& turn) mutable {
    if (turn.error != kafka::ErrorCode::kNone) return done({.error = turn.error});
    if (shard.is_stopped()) return;
    auto places = places_of(call, turn, options.request.records_max > 0);
    if (caller != nullptr) refuse_forbidden(*caller, places);
    options.request.group = call.group;
    options.request.member = call.member;
    options.request.taker = taker_of_consumer(shard.cluster(), call.member);
    options.request.session = turn.session.number;
    if (!is_wanted()) options.request.records_max = 0;  // its acknowledgements still count
    auto then = [&shard, lock_ms, member = std::pair(call.group, call.member), session = turn.session,
                 is_final = call.is_final(),
                 done = std::move(done)](std::vector<SharePlace> answered) mutable {
      if (is_final) shard.share_sessions().end(member, session);
      const std::int32_t told_ms = shortest_lock_ms(shard, member.first, answered).value_or(lock_ms);
      done({.lock_ms = told_ms, .places = std::move(answered)});
    };
    shard.share_runs().add(id, std::make_unique<ShareRun>(shard, std::move(options), std::move(places),
                                                          std::move(is_wanted), std::move(then)));
    shard.share_runs().find(id)->start(id);
  };
  shard.share_sessions().enter(context.connection, std::move(step), std::move(begin));
}

}  // namespace kontiki::broker
