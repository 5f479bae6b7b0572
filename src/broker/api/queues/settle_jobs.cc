// SettleJobs (API key 32021): verdicts of a worker without a session. Those of one take, partition and kind are one command.

#include "kafka/messages/settle_jobs.h"

#include "broker/api/handlers.h"
#include "broker/api/pending_response.h"
#include "broker/api/queues/job_request.h"
#include "broker/queue/share_host.h"
#include "broker/replicas/partition_host.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using kafka::SettleJobsRequest;
using kafka::SettleJobsResponse;
using Settling = PendingResponse<SettleJobsResponse>::Shared;

ErrorCode check_verdict(const metadata::Topic& topic, const SettleJobsRequest::Verdict& verdict) {
  if (verdict.partition_index < 0 || verdict.partition_index >= std::ssize(topic.partitions))
    return ErrorCode::kUnknownTopicOrPartition;
  const bool is_sound = verdict.kind >= static_cast<std::int8_t>(share::VerdictKind::kAccept) &&
                        verdict.kind <= static_cast<std::int8_t>(share::VerdictKind::kGiveBack) &&
                        verdict.offset >= 0 && verdict.offset <= share::kOffsetMax.value &&
                        verdict.delivery_count > 0 && is_taker(verdict.member_id) &&
                        is_job_time(verdict.ms) &&
                        verdict.reason.size() <= SettleJobsRequest::kReasonBytesMax &&
                        verdict.output.size() <= SettleJobsRequest::kOutputBytesMax;
  return is_sound ? ErrorCode::kNone : ErrorCode::kInvalidRequest;
}

// `places`: of verdicts that differ only in their records.
void settle_together(const Settling& run, LogId id, SettleJobsRequest& request,
                     std::vector<std::size_t> places) {
  std::ranges::sort(places, {}, [&](std::size_t place) { return request.verdicts[place].offset; });
  const SettleJobsRequest::Verdict& first = request.verdicts[places.front()];
  share::Verdicts verdicts{first.member_id, static_cast<share::VerdictKind>(first.kind), job_time(first.ms)};
  const bool keeps_output = run->shard.cluster().level() >= metadata::kLevelOfWorkerOutput;
  for (const std::size_t place : places) {
    SettleJobsRequest::Verdict& one = request.verdicts[place];
    verdicts.records.push_back({Offset(one.offset), one.delivery_count, std::move(one.reason),
                                keeps_output ? std::move(one.output) : std::string()});
  }
  run->add_part();
  run->shard.to_shard(run->shard.shard_of(id),
                      [run = run, home = run->shard.number(), id, group = request.group_id,
                       verdicts = std::move(verdicts), places = std::move(places)](ShardContext& at) mutable {
                        auto done = [&at, home, run = std::move(run), places = std::move(places)](
                                        ErrorCode error, std::vector<share::Ruling> rulings) mutable {
                          at.post_to_shard(home, [run = std::move(run), places = std::move(places), error,
                                                  rulings = std::move(rulings)](ShardContext&) {
                            for (std::size_t i = 0; i < places.size(); ++i) {
                              SettleJobsResponse::Result& result = run->response.results[places[i]];
                              result.error_code = error;
                              if (error == ErrorCode::kNone)
                                result.ruling = static_cast<std::int8_t>(rulings[i]);
                            }
                            run->part_done();
                          });
                        };
                        PartitionHost* host = at.host(id);
                        ShareHost* share = host == nullptr ? nullptr : host->share();
                        if (share == nullptr) return done(ErrorCode::kNotLeaderOrFollower, {});
                        share->rule(std::move(group), std::move(verdicts), std::move(done));
                      });
}

}  // namespace

void handle(const RequestContext& context, SettleJobsRequest request, Respond<SettleJobsResponse> respond) {
  auto topic = topic_of_jobs(context.shard.cluster(), request.group_id, request.topic_id);
  if (request.verdicts.size() > SettleJobsRequest::kVerdictsMax)
    topic = unexpected(ErrorCode::kInvalidRequest);
  if (!topic) {
    context.shard.count_error(topic.error());
    return respond({.error_code = topic.error()});
  }
  const auto run = pending_response(context.shard, std::move(respond));
  std::map<std::tuple<LogId, std::string, std::int8_t, std::int32_t>, std::vector<std::size_t>> together;
  for (std::size_t i = 0; i < request.verdicts.size(); ++i) {
    const SettleJobsRequest::Verdict& verdict = request.verdicts[i];
    const ErrorCode error = check_verdict(**topic, verdict);
    run->response.results.push_back({error});
    if (error != ErrorCode::kNone) continue;
    const LogId id = (*topic)->partitions[static_cast<std::size_t>(verdict.partition_index)].log_id;
    together[{id, verdict.member_id, verdict.kind, verdict.ms}].push_back(i);
  }
  for (auto& [key, places] : together) settle_together(run, std::get<LogId>(key), request, std::move(places));
  run->part_done();
}

}  // namespace kontiki::broker
