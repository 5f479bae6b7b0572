// SaveSteps (API key 32080), ListSteps (32081) and SignalJob (32082): the steps of one job. All are asked of the
// partition's leader. See docs/design/steps.md.

#include "kafka/messages/job_steps.h"

#include "base/printable.h"
#include "broker/api/queues/step_request.h"
#include "broker/queue/job_search.h"
#include "broker/queue/share_host.h"
#include "broker/replicas/log_walk.h"
#include "broker/replicas/partition_host.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <unordered_set>
#include <utility>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using StepsListed = std::move_only_function<void(kafka::ListStepsResponse)>;

constexpr std::size_t kSignalledIdsAtOnce = 16;

std::optional<StepRefusal> mistake_in_step(StepKind kind, std::string_view name, const Slice& value) {
  if (kind == StepKind::kCursor && !name.empty()) return invalid_step("the cursor has no name");
  if (kind != StepKind::kCursor && (name.empty() || name.size() > kStepNameBytesMax))
    return invalid_step(fmt::format("the name of a step or signal needs 1 to {} bytes, and this one has {}",
                                    kStepNameBytesMax, name.size()));
  if (value.size() <= kStepValueBytesMax) return std::nullopt;
  return StepRefusal{
      ErrorCode::kMessageTooLarge,
      fmt::format("the value of '{}' has {} bytes, and may have {}: store it elsewhere, and save "
                  "its name",
                  kind == StepKind::kCursor ? "cursor" : printable(name), value.size(), kStepValueBytesMax)};
}

std::optional<StepRefusal> mistake_in_sent_step(const kafka::SaveStepsRequest::Step& step, bool waits) {
  if (step.kind < 0 || step.kind > static_cast<std::int8_t>(StepKind::kCall))
    return invalid_step(fmt::format("no step has the kind {}", step.kind));
  const auto kind = static_cast<StepKind>(step.kind);
  if (auto mistake = mistake_in_step(kind, step.name, step.value)) return mistake;
  if (step.is_error && kind != StepKind::kValue)
    return invalid_step("only a step with a value can have an error");
  if (!is_wait(kind))
    return waits ? std::optional(invalid_step("a job waits only for sleeps, signals and calls"))
                 : std::nullopt;
  if (!step.value.empty()) return invalid_step("a wait has no value");
  if (step.wait_ms < (kind == StepKind::kSleep ? 0 : -1) || step.wait_ms > kStepWaitMsMax)
    return invalid_step(fmt::format("the wait '{}' needs a time from 0 to 366 days", printable(step.name)));
  return std::nullopt;
}

std::optional<StepRefusal> mistake_in_saving(const kafka::SaveStepsRequest& request) {
  if (request.offset < 0 || request.offset > share::kOffsetMax.value || request.delivery_count <= 0 ||
      !is_taker(request.member_id))
    return invalid_step("the request names no delivery of a job");
  if (request.waits && request.steps.empty()) return invalid_step("name at least one thing to wait for");
  if (request.steps.size() > kJobStepsMax)
    return StepRefusal{ErrorCode::kMessageTooLarge, fmt::format("a job has at most {} steps", kJobStepsMax)};
  std::unordered_set<StepKey> keys;
  for (const auto& step : request.steps) {
    if (auto mistake = mistake_in_sent_step(step, request.waits)) return mistake;
    if (request.steps.size() > 1 &&
        !keys.insert(key_of_step(static_cast<StepKind>(step.kind), step.name)).second)
      return invalid_step(fmt::format("the name '{}' is used twice", printable(step.name)));
  }
  return std::nullopt;
}

ShareHost* sharing_of(ShardContext& at, LogId partition) {
  PartitionHost* host = at.host(partition);
  return host == nullptr ? nullptr : host->share();
}

void answer_save_steps(ShardContext& at, LogId partition, kafka::SaveStepsRequest request,
                       std::int64_t deadline_us, StepRequests::Saved done) {
  ShareHost* sharing = sharing_of(at, partition);
  if (sharing == nullptr) return done({ErrorCode::kNotLeaderOrFollower});
  sharing->step_requests().save(std::move(request), deadline_us, std::move(done));
}

void list_steps(ShardContext& at, LogId partition, Offset job, std::int64_t deadline_us, StepsReader reader,
                StepsListed done) {
  PartitionHost* host = at.host(partition);
  if (host == nullptr || !host->serves()) return done({ErrorCode::kNotLeaderOrFollower});
  if (at.clock().monotonic_us() >= deadline_us) return done({ErrorCode::kRequestTimedOut});
  const ReadSteps read = reader.read(*host, job);
  if (!read.pending) return done({read.error, {}, encode_steps(read.steps), read.lost});
  host->partition_log().await(*read.pending, [&at, partition, job, deadline_us, rest = std::move(reader),
                                              answer_to = std::move(done)]() mutable {
    list_steps(at, partition, job, deadline_us, std::move(rest), std::move(answer_to));
  });
}

void answer_list_steps(ShardContext& at, LogId partition, const kafka::ListStepsRequest& request,
                       std::int64_t deadline_us, StepsListed done) {
  with_confirmed_lead(at, partition,
                      [&at, partition, job = Offset(request.offset), deadline_us,
                       answer_to = std::move(done)](PartitionHost* host) mutable {
                        if (host == nullptr) return answer_to({ErrorCode::kNotLeaderOrFollower});
                        list_steps(at, partition, job, deadline_us, {}, std::move(answer_to));
                      });
}

struct SignalUnderWay {
  kafka::SignalJobRequest request;
  std::int64_t deadline_us = 0;
  StepRequests::Signalled done;
  // This is the newest job of the search so far.
  std::int64_t ended = -1;

  void send(ShareHost& sharing, Offset job) {
    sharing.step_requests().signal(job, std::move(request.name), std::move(request.value), deadline_us,
                                   std::move(done));
  }
};

// The jobs of an id come by falling offset.
void find_signalled_job(ShardContext& at, LogId partition, SignalUnderWay signal,
                        std::optional<Offset> cursor) {
  if (at.clock().monotonic_us() >= signal.deadline_us) return signal.done({ErrorCode::kRequestTimedOut});
  JobQuery query{.group = signal.request.topic,
                 .id = signal.request.id,
                 .cursor = cursor,
                 .jobs_max = kSignalledIdsAtOnce,
                 .deadline_us = signal.deadline_us};
  if (!query.id) query.offsets.emplace_back(signal.request.offset);
  auto choose = [&at, partition, rest = std::move(signal)](PartitionHost* host,
                                                           const kafka::ListJobsResponse& found) mutable {
    if (host == nullptr) return rest.done({found.error_code});
    for (const auto& job : found.jobs) {
      if (job.state < kafka::ListJobsRequest::kDead) return rest.send(*host->share(), Offset(job.offset));
      rest.ended = std::max(rest.ended, job.offset);
    }
    if (found.cursor >= 0) return find_signalled_job(at, partition, std::move(rest), Offset(found.cursor));
    if (rest.ended >= 0) return rest.done({ErrorCode::kInvalidRecordState, "the job has ended", rest.ended});
    rest.done({ErrorCode::kResourceNotFound, "the queue has no such job"});
  };
  search_jobs(at, partition, std::move(query), std::move(choose));
}

void answer_signal_job(ShardContext& at, LogId partition, kafka::SignalJobRequest request,
                       std::int64_t deadline_us, StepRequests::Signalled done) {
  ShareHost* sharing = sharing_of(at, partition);
  if (sharing == nullptr) return done({ErrorCode::kNotLeaderOrFollower});
  const Offset job(request.offset);
  // Only a job has steps, so its record need not be read.
  const bool is_known = !request.id && !at.host(partition)->partition().steps().places_of(job).empty();
  SignalUnderWay signal{std::move(request), deadline_us, std::move(done)};
  is_known ? signal.send(*sharing, job) : find_signalled_job(at, partition, std::move(signal), std::nullopt);
}

}  // namespace

void handle(const RequestContext& context, kafka::SaveStepsRequest request,
            Respond<kafka::SaveStepsResponse> respond) {
  auto refusal = refusal_of_queue(context.shard.cluster(), request.topic, true);
  if (!refusal) refusal = mistake_in_saving(request);
  serve_steps(context, std::move(refusal), std::move(request), std::move(respond), answer_save_steps);
}

void handle(const RequestContext& context, kafka::ListStepsRequest request,
            Respond<kafka::ListStepsResponse> respond) {
  auto refusal = refusal_of_queue(context.shard.cluster(), request.topic, false);
  if (!refusal && !is_job_offset(request.offset)) refusal = invalid_step("give the offset of a job");
  serve_steps(context, std::move(refusal), std::move(request), std::move(respond), answer_list_steps);
}

void handle(const RequestContext& context, kafka::SignalJobRequest request,
            Respond<kafka::SignalJobResponse> respond) {
  auto refusal = refusal_of_queue(context.shard.cluster(), request.topic, true);
  if (!refusal && (request.id ? request.offset != -1 : !is_job_offset(request.offset)))
    refusal = invalid_step("give either the id or the offset of a job");
  if (!refusal) refusal = mistake_in_step(StepKind::kSignal, request.name, request.value);
  serve_steps(context, std::move(refusal), std::move(request), std::move(respond), answer_signal_job);
}

}  // namespace kontiki::broker
