// TakeJobs (API key 32020): gives records to a worker without a session, or waits until it could. See share_run.h.
// Its verdicts come first in each partition (job_verdicts.h).

#include "kafka/messages/take_jobs.h"

#include "broker/api/queues/job_request.h"
#include "broker/api/queues/job_verdicts.h"
#include "broker/api/queues/share_call.h"
#include "broker/api/queues/share_sessions.h"
#include "broker/api/queues/takers.h"
#include "broker/api/queues/unsent_records.h"
#include "broker/api/run_table.h"
#include "broker/replicas/partition_host.h"
#include "metadata/levels.h"
#include "metadata/queues.h"
#include "metadata/result_topics.h"
#include "metadata/subscriptions.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <utility>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using kafka::TakeJobsRequest;
using kafka::TakeJobsResponse;

ErrorCode check_take(const metadata::Cluster& cluster, const TakeJobsRequest& request) {
  const auto topic = topic_of_jobs(cluster, request.group_id, request.topic_id);
  if (!topic) return topic.error();
  const bool is_sound =
      request.action >= TakeJobsRequest::kTake && request.action <= TakeJobsRequest::kTether &&
      (request.action == TakeJobsRequest::kWatch || is_taker(request.member_id)) &&
      request.max_records >= 0 && request.prefetch >= 0 &&
      (request.max_records > 0 || request.prefetch > 0) && request.max_bytes > 0 &&
      is_job_time(request.lock_ms) &&
      request.verdicts.size() <=
          (request.action == TakeJobsRequest::kTether ? 0 : kafka::SettleJobsRequest::kVerdictsMax) &&
      request.partitions.size() <= ShareSessions::kPartitionsMax &&
      std::set(request.partitions.begin(), request.partitions.end()).size() == request.partitions.size();
  if (!is_sound) return ErrorCode::kInvalidRequest;
  if (const ErrorCode error = check_taker(cluster, request.taker); error != ErrorCode::kNone) return error;
  if (metadata::is_deleted_subscription(cluster, (*topic)->name, request.group_id))
    return ErrorCode::kUnknownSubscriptionId;
  const bool may_take =
      request.may_begin || cluster.subscriptions_of(request.topic_id).contains(request.group_id);
  return may_take ? ErrorCode::kNone : ErrorCode::kGroupIdNotFound;
}

ErrorCode tether(const RequestContext& context, const TakeJobsRequest& request) {
  ShareSessions::Step step{.member = {request.group_id, request.member_id},
                           .locks_end_us = context.shard.clock().monotonic_us() +
                                           std::int64_t{TakeJobsRequest::kLockMsMax} * 1000};
  for (const std::int32_t partition : request.partitions) step.added.push_back({request.topic_id, partition});
  return context.shard.share_sessions().tether(context.connection, std::move(step));
}

TakeJobsResponse answer_to_take(ShardContext& shard, const TakeJobsRequest& request,
                                std::vector<SharePlace> places) {
  TakeJobsResponse response{.lock_ms = request.lock_ms, .reads_takers = stores_takers(shard.cluster())};
  std::optional<std::int32_t> lock_ms;
  // The jobs for the slots come first.
  if (request.prefetch > 0) std::ranges::sort(places, {}, &SharePlace::turn);
  for (SharePlace& place : places) {
    response.has_jobs |= place.answer.has_jobs;
    response.needs_slot |= request.max_records == 0 && place.answer.ends_prefetch;
    if (place.error == ErrorCode::kNone && place.answer.is_over_limit)
      place.error = ErrorCode::kPolicyViolation;
    if (place.error == ErrorCode::kNone && place.answer.is_damaged)
      place.error = ErrorCode::kKafkaStorageError;
    if (place.error == ErrorCode::kNone && place.answer.acquired.empty()) continue;
    auto& shown = response.partitions.emplace_back();
    shown.partition_index = place.partition.partition;
    shown.error_code = place.error;
    shard.count_error(place.error);
    if (place.error != ErrorCode::kNone) continue;  // what was acquired is not committed
    ready_batches(shard, place);
    lock_ms = std::min(lock_ms.value_or(INT32_MAX), place.answer.lock_ms);
    response.keeps_results |= place.answer.has_children;
    response.tries = place.answer.tries;
    response.has_priorities = place.answer.has_priorities;
    response.grants_own_tries = place.answer.grants_own_tries;
    response.allows_prefetch = place.answer.allows_prefetch;
    shown.tells_suspects = place.answer.suspects.has_value();
    if (place.answer.suspects) shown.suspects = std::move(*place.answer.suspects);
    shown.with_steps = std::move(place.answer.with_steps);
    for (auto& [job, steps] : place.answer.steps) shown.steps.push_back({job, std::move(steps)});
    shown.records.emplace(std::move(place.answer.batches));
    for (const share::Part& part : place.answer.acquired)
      shown.acquired_records.push_back({part.first.value, part.last.value, part.deliveries});
  }
  if (lock_ms || request.lock_ms < 0)
    response.lock_ms =
        lock_ms ? *lock_ms : lock_ms_in(shard, request.group_id, shard.cluster().topic(request.topic_id));
  if (response.needs_slot) response.has_jobs = false;  // the same take would get nothing again
  return response;
}

// A change of the rules ends the wait (ShardBroker::follow_access), and the client's next request gets the refusal.
std::function<bool()> rights_of_take(CallerRef caller, std::string topic, std::string group) {
  return [who = std::move(caller), its_topic = std::move(topic), its_group = std::move(group)] {
    return who->may(metadata::AclOperation::kRead, metadata::AclResource::kTopic, its_topic) &&
           who->may(metadata::AclOperation::kRead, metadata::AclResource::kGroup, its_group);
  };
}

// A take whose client has left must not lock the next job. The task runs when the connection is gone.
std::move_only_function<void()> ending_wait(ShardContext& shard, std::uint64_t id) {
  return [&shard, id] {
    shard.executor().post([&shard, id] {
      if (ShareRun* run = shard.share_runs().find(id)) run->expire();
    });
  };
}

// Answers when the take and its verdicts are committed.
struct TakeUnderWay {
  TakeUnderWay(ShardContext& its_shard, TakeJobsRequest its_request, Respond<TakeJobsResponse> its_respond)
      : shard(its_shard), request(std::move(its_request)), respond(std::move(its_respond)) {}

  void part_done() {
    if (--open > 0) return;
    if (auto cut = giving_back(shard, request.group_id, request.member_id, places))
      respond.when_cut(std::move(cut));
    TakeJobsResponse response = answer_to_take(shard, request, std::move(places));
    for (const auto& result : results) shard.count_error(result.error_code);
    response.results = std::move(results);
    const metadata::Topic* topic = shard.cluster().topic(request.topic_id);
    response.keeps_results |=
        topic != nullptr && topic->name == request.group_id && metadata::results_ms_of(topic->configs) > 0;
    response.keeps_steps = topic != nullptr && topic->name == request.group_id &&
                           shard.cluster().level() >= metadata::kLevelOfSteps &&
                           metadata::is_queue(topic->configs);
    respond(response);
  }

  ShardContext& shard;
  TakeJobsRequest request;
  Respond<TakeJobsResponse> respond;
  int open = 1;
  std::vector<SharePlace> places;
  std::vector<kafka::SettleJobsResponse::Result> results;
};

// The verdicts of a partition that the take visits go with that visit.
void add_verdicts(const std::shared_ptr<TakeUnderWay>& take, const metadata::Topic& topic,
                  std::vector<SharePlace>& places) {
  ++take->open;
  auto tasks = plan_verdicts(take->shard, topic, take->request.group_id, std::move(take->request.verdicts),
                             [take](std::vector<kafka::SettleJobsResponse::Result> results) {
                               take->results = std::move(results);
                               take->part_done();
                             });
  for (SharePlace& place : places)
    if (auto task = tasks.extract(place.partition.partition)) place.before = std::move(task.mapped());
  start_verdicts(take->shard, topic, std::move(tasks));
}

}  // namespace

void handle(const RequestContext& context, TakeJobsRequest request, Respond<TakeJobsResponse> respond) {
  ShardContext& shard = context.shard;
  ErrorCode error = check_take(shard.cluster(), request);
  const bool is_tether = request.action == TakeJobsRequest::kTether;
  if (error == ErrorCode::kNone && is_tether) error = tether(context, request);
  if (error != ErrorCode::kNone || is_tether) {
    shard.count_error(error);
    TakeJobsResponse refusal{.error_code = error, .reads_takers = stores_takers(shard.cluster())};
    // The entry tells the worker that it is about to create a deleted group again.
    if (error == ErrorCode::kGroupIdNotFound && shard.cluster().is_deleted_group(request.group_id))
      refusal.partitions.push_back({.partition_index = -1, .error_code = ErrorCode::kUnknownSubscriptionId});
    return respond(refusal);
  }
  const BrokerLimits& limits = shard.options().limits;
  const bool is_watch = request.action == TakeJobsRequest::kWatch;
  const metadata::Topic& topic = *shard.cluster().topic(request.topic_id);
  note_work_shard(context, topic, request.partitions);
  ShareRun::Options options{
      .request = {.group = request.group_id,
                  .member = request.member_id,
                  .taker = taker_of(request.member_id, request.taker),
                  .records_max = std::int64_t{request.max_records} + request.prefetch,
                  .bytes_max = is_watch ? 1
                                        : std::min(static_cast<std::size_t>(request.max_bytes),
                                                   limits.fetch_response_bytes_max),
                  .lock_ms = request.lock_ms < 0 ? std::nullopt : std::optional(request.lock_ms),
                  .several_of_a_key = request.several_of_a_key,
                  .isolates_suspects = request.isolates_suspects,
                  .only_looks = is_watch,
                  .prefetch = request.prefetch},
      .wait_us = request.max_records == 0 ? 0
                                          : std::clamp<std::int64_t>(std::int64_t{request.max_wait_ms} * 1000,
                                                                     0, limits.fetch_wait_us_max),
      .is_behind = respond.is_behind()};
  const std::uint64_t id = shard.new_run_id();
  if (options.wait_us > 0 && !is_watch) {
    if (context.caller != nullptr)
      options.is_allowed = rights_of_take(context.caller, topic.name, request.group_id);
    respond.when_cut(ending_wait(shard, id));
  }
  std::vector<SharePlace> places;
  for (const std::int32_t partition : request.partitions)
    places.push_back({.partition = {request.topic_id, partition}});
  const auto take = std::make_shared<TakeUnderWay>(shard, std::move(request), std::move(respond));
  if (!take->request.verdicts.empty()) add_verdicts(take, topic, places);
  auto done = [take](std::vector<SharePlace> answered) {
    take->places = std::move(answered);
    take->part_done();
  };
  shard.share_runs().add(id, std::make_unique<ShareRun>(
                                 shard, std::move(options), std::move(places),
                                 [take] { return take->respond.wanted(); }, std::move(done)));
  shard.share_runs().find(id)->start(id);
}

}  // namespace kontiki::broker
