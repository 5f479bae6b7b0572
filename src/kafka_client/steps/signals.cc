#include "kafka_client/steps/signals.h"

#include "kafka/messages/job_steps.h"
#include "kafka_client/partition_requests.h"
#include "kafka_client/steps/delivery.h"
#include "kafka_client/taking/job_errors.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

namespace kontiki::kafka_client {
namespace {

Task<SignalledJob> signal_once(Client& client, kafka::SignalJobRequest request, std::string_view action) {
  using enum kafka::ErrorCode;
  const TopicPartition at{request.topic, request.partition};
  const Wait wait(request.timeout_ms);
  const auto answer = co_await client.call_leader(at, request, wait);
  const kafka::ErrorCode error = with_level_awaited(answer.error_code);
  Outcome<> checked = answer.error_message.empty()
                          ? client.check_needing(error, action, Need(AclOperation::kWrite, request.topic))
                          : check(error, action, answer.error_message);
  if (error == kInvalidRecordState || error == kDuplicateResource)
    checked.error().code = Code::kSignalRefused;
  if (error == kMessageTooLarge) checked.error().code = Code::kStepsTooLarge;
  if (error == kPolicyViolation) checked.error().code = Code::kConflict;
  co_await std::move(checked);
  co_return SignalledJob{{request.partition, answer.offset}, answer.is_repeat};
}

// Of the answers of all partitions, the lowest counts. An ended job says little while another partition has not answered.
int rank_of_signal(const Outcome<SignalledJob>& answer) {
  if (answer) return answer->is_repeat ? 1 : 0;
  if (answer.error().code == Code::kNotFound) return 5;
  if (answer.error().error == kafka::ErrorCode::kInvalidRecordState) return 4;
  return answer.error().passes() ? 3 : 2;
}

// A partition without a leader does not hold up the signal for a job in another one.
Task<SignalledJob> signal_by_id(Client& client, const Queue& queue, kafka::SignalJobRequest& request,
                                std::string_view action) {
  auto ask = [&](std::int32_t partition) -> Task<Outcome<SignalledJob>> {
    request.partition = partition;
    const Task<SignalledJob> sending = signal_once(client, request, action);
    co_return co_await attempt(sending);
  };
  auto answers = co_await in_each_partition<Outcome<SignalledJob>>(queue.partitions, ask);
  co_return co_await std::move(*std::ranges::min_element(answers, {}, rank_of_signal));
}

Task<SignalledJob> signal_named(Client& client, const Queue& queue, const JobName& job,
                                const JobSignal& signal) {
  const std::string action =
      fmt::format("{} to the job {}", StepAction{"send the signal", signal.name}.text(), job_name_text(job));
  kafka::SignalJobRequest request{.topic = queue.name,
                                  .partition = job.place.partition,
                                  .id = job.id,
                                  .offset = job.id ? -1 : job.place.offset,
                                  .name = signal.name,
                                  .value = Slice::copy_of(signal.value)};
  auto step = [&] {
    return job.id ? signal_by_id(client, queue, request, action) : signal_once(client, request, action);
  };
  co_return co_await client.insist(step);
}

}  // namespace

Task<SignalledJob> signal_job(Client& client, const Queue& queue, const JobName& job,
                              const JobSignal& signal) {
  co_await check_job_name(queue, job);
  co_await check_step_name(signal.name);
  co_await check_step_value(signal.name, signal.value);
  const Task<SignalledJob> sending = signal_named(client, queue, job, signal);
  Outcome<SignalledJob> sent = co_await attempt(sending);
  if (sent || rank_of_signal(sent) < 4) co_return co_await std::move(sent);
  // A restore may have moved the job. A dead job is known by its letter. Both need the right to read.
  const Task<QueueJob> finding = find_job(client, queue, job);
  const Outcome<QueueJob> found = co_await attempt(finding);
  if (found && !job.id && found->place != job.place) {
    const JobName moved{.place = found->place};
    co_return co_await signal_named(client, queue, moved, signal);
  }
  if (found && found->facts.state >= kafka::ListJobsRequest::kDead)
    co_await refuse(Code::kSignalRefused,
                    fmt::format("The job {} {}, so it takes no signal.", job_name_text(job),
                                found->letter ? "is dead until a redrive" : "has ended"));
  const std::vector<JobName> unknown(1, job);
  if (sent.error().code == Code::kNotFound)
    co_await refuse(Code::kNotFound, unknown_jobs_text(queue, unknown));
  co_return co_await std::move(sent);
}

records::json::object signalled_json(const SignalledJob& job) {
  return {{"partition", job.place.partition}, {"offset", job.place.offset}, {"is_repeat", job.is_repeat}};
}

}  // namespace kontiki::kafka_client
