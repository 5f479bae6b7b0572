// own_requests() of job_protocol.h: TakeJobs and SettleJobs.
#include "base/utf8.h"
#include "kafka/messages/settle_jobs.h"
#include "kafka_client/jobs/traces.h"
#include "kafka_client/taking/job_errors.h"
#include "kafka_client/taking/job_protocol.h"
#include "kafka_client/taking/jobs.h"

#include <optional>
#include <string>

namespace kontiki::kafka_client {
namespace {

static_assert(kJobsAtOnceMax == kafka::SettleJobsRequest::kVerdictsMax);

Outcome<Ruling> ruling_in(const kafka::SettleJobsResponse::Result& result, const Verdict& verdict) {
  if (result.error_code == kafka::ErrorCode::kNone) return static_cast<Ruling>(result.ruling);
  std::optional<std::string> reason;
  if (result.error_code == kafka::ErrorCode::kInvalidRecordState)
    reason = "this share group does not renew locks (share.renew.acknowledge.enable=false)";
  // An older broker refuses it in the same way.
  if (result.error_code == kafka::ErrorCode::kInvalidRequest &&
      verdict.ms > kafka::SettleJobsRequest::kShortWaitMsMax)
    reason = "a wait of more than 24 days needs the feature level 13; upgrade all brokers, or wait for less";
  return unexpected(check(with_level_awaited(result.error_code), kSettleAction, reason).error());
}

class OwnRequests final : public JobProtocol {
 public:
  bool can_watch() const override { return true; }
  bool gives_back() const override { return true; }

  Task<Answer> take(Client& client, std::int32_t leader, const Wanted& wanted, const Receipt& take,
                    kafka::TakeJobsRequest request) override {
    if (wanted.tether != nullptr) co_await wanted.tether->tie(leader, request);
    Answer answer{.take = take};
    answer.response = co_await client.call(leader, request, Wait(request.max_wait_ms));
    co_return answer;
  }

  Task<> settle(Client& client, std::int32_t leader, const Verdicts& verdicts) override {
    kafka::SettleJobsRequest request{verdicts.queue.group, verdicts.topic_id};
    request.verdicts.reserve(verdicts.open.size());
    for (const OpenVerdict& open : verdicts.open) request.verdicts.push_back(as_sent(*open.verdict));
    const auto response = co_await client.call(leader, request);
    co_await check_jobs(client, verdicts.queue, response.error_code, kSettleAction);
    if (response.results.size() != verdicts.open.size()) co_await unanswered(leader);
    for (std::size_t i = 0; i < verdicts.open.size(); ++i)
      *verdicts.open[i].outcome = ruling_in(response.results[i], *verdicts.open[i].verdict);
  }
};

}  // namespace

kafka::SettleJobsRequest::Verdict as_sent(const Verdict& one) {
  const std::int64_t ms = one.ms.value_or(-1);
  const bool is_long = ms > kafka::SettleJobsRequest::kShortWaitMsMax;
  return {one.receipt.partition,
          one.receipt.offset,
          one.receipt.deliveries,
          one.receipt.member,
          static_cast<std::int8_t>(one.kind),
          is_long ? INT32_MAX : static_cast<std::int32_t>(ms),
          short_text(one.reason, kafka::SettleJobsRequest::kReasonBytesMax),
          short_trace(one.output, kafka::SettleJobsRequest::kOutputBytesMax),
          one.keeps_place,
          one.output.size() > kafka::SettleJobsRequest::kOutputBytesMax
              ? short_trace(one.output, kafka::SettleJobsRequest::kLongOutputBytesMax)
              : std::string(),
          one.result,
          short_text(one.result_error, kafka::SettleJobsRequest::kReasonBytesMax),
          one.progress,
          one.receipt.sent_taker(),
          is_long ? ms : 0,
          one.failed_steps,
          one.tries};
}

JobProtocol& own_requests() {
  static OwnRequests protocol;
  return protocol;
}

}  // namespace kontiki::kafka_client
