// The rights for Kontiki's own requests about queues.
#include "broker/api/permits/permit_parts.h"
#include "kafka/dead_letter.h"
#include "kafka/messages/await_jobs.h"
#include "kafka/messages/cancel_delayed.h"
#include "kafka/messages/describe_jobs.h"
#include "kafka/messages/describe_share_records.h"
#include "kafka/messages/describe_ties.h"
#include "kafka/messages/job_batches.h"
#include "kafka/messages/job_calls.h"
#include "kafka/messages/job_facts.h"
#include "kafka/messages/job_steps.h"
#include "kafka/messages/list_delayed.h"
#include "kafka/messages/list_jobs.h"
#include "kafka/messages/redrive_dead_letters.h"
#include "kafka/messages/set_unfinished.h"
#include "kafka/messages/skip_offsets.h"
#include "kafka/messages/steer_jobs.h"
#include "metadata/result_topics.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>

namespace kontiki::broker {
namespace {

template <class Response>
Permit<Response> need_topic(const CallerRef& caller, AclOperation operation, const std::string& topic) {
  if (caller->may(operation, AclResource::kTopic, topic)) return {};
  return refuse_all<Response>(ErrorCode::kTopicAuthorizationFailed);
}

}  // namespace

Permit<kafka::ListDelayedResponse> permit(const CallerRef& caller, kafka::ListDelayedRequest& request) {
  return need_topic<kafka::ListDelayedResponse>(caller, AclOperation::kRead, request.topic);
}

Permit<kafka::CancelDelayedResponse> permit(const CallerRef& caller, kafka::CancelDelayedRequest& request) {
  return need_topic<kafka::CancelDelayedResponse>(caller, AclOperation::kDelete, request.topic);
}

Permit<kafka::DescribeShareRecordsResponse> permit(const CallerRef& caller,
                                                   kafka::DescribeShareRecordsRequest& request) {
  using Response = kafka::DescribeShareRecordsResponse;
  auto permit = need_group<Response>(caller, AclOperation::kDescribe, request.group_id);
  if (permit.refusal) return permit;
  return take_out(request.topics, &Response::topics, may_topic(caller, AclOperation::kDescribe),
                  [](const auto& topic) {
                    Response::Topic refused{topic.name, {}};
                    for (const std::int32_t number : topic.partitions) {
                      refused.partitions.emplace_back().partition_index = number;
                      refused.partitions.back().error_code = ErrorCode::kTopicAuthorizationFailed;
                    }
                    return refused;
                  });
}

Permit<kafka::ListUnfinishedResponse> permit(const CallerRef& caller, kafka::ListUnfinishedRequest& request) {
  using Response = kafka::ListUnfinishedResponse;
  auto permit = need_group<Response>(caller, AclOperation::kDescribe, request.group_id);
  return permit.refusal ? permit : need_topic<Response>(caller, AclOperation::kDescribe, request.topic);
}

Permit<kafka::ListFactsResponse> permit(const CallerRef& caller, kafka::ListFactsRequest& request) {
  return need_topic<kafka::ListFactsResponse>(caller, AclOperation::kRead, request.topic);
}

Permit<kafka::DescribeBatchesResponse> permit(const CallerRef& caller,
                                              kafka::DescribeBatchesRequest& request) {
  const AclOperation operation = request.maybe_empty.empty() ? AclOperation::kRead : AclOperation::kWrite;
  return need_topic<kafka::DescribeBatchesResponse>(caller, operation, request.topic);
}

Permit<kafka::ListResultsResponse> permit(const CallerRef& caller, kafka::ListResultsRequest& request) {
  if (caller->may_look_up_in(request.topic)) return {};
  return need_topic<kafka::ListResultsResponse>(caller, AclOperation::kRead, request.topic);
}

Permit<kafka::SkipOffsetsResponse> permit(const CallerRef& caller, kafka::SkipOffsetsRequest& request) {
  return need_topic<kafka::SkipOffsetsResponse>(caller, AclOperation::kAlterConfigs, request.topic);
}

Permit<kafka::SetFactsResponse> permit(const CallerRef& caller, kafka::SetFactsRequest& request) {
  return need_topic<kafka::SetFactsResponse>(caller, AclOperation::kAlterConfigs, request.topic);
}

Permit<kafka::DescribeTiesResponse> permit(const CallerRef& caller, kafka::DescribeTiesRequest& request) {
  drop_hidden(*caller, request.topics);
  return amended(Permit<kafka::DescribeTiesResponse>{}, [caller](kafka::DescribeTiesResponse& response) {
    for (kafka::TopicTies& ties : response.topics) {
      drop_hidden(*caller, ties.senders);
      std::erase_if(ties.letter_sources, [&](const kafka::LetterSource& source) {
        return !caller->may(AclOperation::kDescribe, AclResource::kTopic, source.topic) ||
               !caller->may(AclOperation::kDescribe, AclResource::kGroup, source.group);
      });
      std::erase_if(ties.readers, [&](const std::string& group) {
        return !caller->may(AclOperation::kDescribe, AclResource::kGroup, group);
      });
    }
  });
}

Permit<kafka::SetUnfinishedResponse> permit(const CallerRef& caller, kafka::SetUnfinishedRequest& request) {
  using Response = kafka::SetUnfinishedResponse;
  auto permit = need_group<Response>(caller, AclOperation::kRead, request.group_id);
  return permit.refusal ? permit : need_topic<Response>(caller, AclOperation::kRead, request.topic);
}

Permit<kafka::ListJobsResponse> permit(const CallerRef& caller, kafka::ListJobsRequest& request) {
  if (request.of_letters && caller->may_look_up_in(request.topic)) return {};
  auto permit = need_topic<kafka::ListJobsResponse>(caller, AclOperation::kRead, request.topic);
  if (permit.refusal || request.of_letters) return permit;
  // A queue shows the results that are on their way.
  return amended(std::move(permit), [caller, results = metadata::results_topic(request.topic)](
                                        kafka::ListJobsResponse& response) {
    for (auto& job : response.jobs) {
      if (job.ended_ms < 0 || caller->may_look_up_in(results)) continue;
      job.ended_ms = -1;
      job.result.reset();
      job.result_error.clear();
    }
  });
}

Permit<kafka::AwaitJobsResponse> permit(const CallerRef& caller, kafka::AwaitJobsRequest& request) {
  auto permit = need_topic<kafka::AwaitJobsResponse>(caller, AclOperation::kRead, request.topic);
  if (permit.refusal) return permit;
  // A right may have been revoked during the wait.
  return amended(std::move(permit), [caller, queue = request.topic](kafka::AwaitJobsResponse& response) {
    if (!caller->may(AclOperation::kRead, AclResource::kTopic, queue))
      response = {.error_code = ErrorCode::kTopicAuthorizationFailed};
    const auto has_result = [](const auto& job) { return job.ended_ms >= 0; };
    if (std::ranges::none_of(response.jobs, has_result) ||
        caller->may_look_up_in(metadata::results_topic(queue)))
      return;
    for (const auto& job : response.jobs)
      if (has_result(job)) response.look_up.push_back(job.offset);
    std::erase_if(response.jobs, has_result);
  });
}

Permit<kafka::SteerJobsResponse> permit(const CallerRef& caller, kafka::SteerJobsRequest& request) {
  const AclOperation operation = request.cancels ? AclOperation::kDelete : AclOperation::kWrite;
  return need_topic<kafka::SteerJobsResponse>(caller, operation, request.topic);
}

Permit<kafka::SaveStepsResponse> permit(const CallerRef& caller, kafka::SaveStepsRequest& request) {
  using Response = kafka::SaveStepsResponse;
  auto permit = need_topic<Response>(caller, AclOperation::kRead, request.topic);
  if (permit.refusal) return permit;
  return need_group<Response>(caller, AclOperation::kRead, request.topic);
}

Permit<kafka::ListStepsResponse> permit(const CallerRef& caller, kafka::ListStepsRequest& request) {
  return need_topic<kafka::ListStepsResponse>(caller, AclOperation::kRead, request.topic);
}

Permit<kafka::SignalJobResponse> permit(const CallerRef& caller, kafka::SignalJobRequest& request) {
  return need_topic<kafka::SignalJobResponse>(caller, AclOperation::kWrite, request.topic);
}

// The adds check the right to write again. A call that cannot get its children is not opened at all.
Permit<kafka::CallChildrenResponse> permit(const CallerRef& caller, kafka::CallChildrenRequest& request) {
  using Response = kafka::CallChildrenResponse;
  auto permit = need_topic<Response>(caller, AclOperation::kRead, request.topic);
  if (permit.refusal) return permit;
  for (const auto& place : request.places)
    if (auto of_child = need_topic<Response>(caller, AclOperation::kWrite, place.queue); of_child.refusal) {
      of_child.refusal->error_message =
          fmt::format("the user may not write to the queue '{}' of a child", place.queue);
      return of_child;
    }
  return need_group<Response>(caller, AclOperation::kRead, request.topic);
}

Permit<kafka::DescribeCallsResponse> permit(const CallerRef& caller, kafka::DescribeCallsRequest& request) {
  return need_topic<kafka::DescribeCallsResponse>(caller, AclOperation::kRead, request.topic);
}

Permit<kafka::DescribeJobsResponse> permit(const CallerRef& caller, kafka::DescribeJobsRequest& request) {
  using Response = kafka::DescribeJobsResponse;
  if (request.counts_keys) return need_topic<Response>(caller, AclOperation::kRead, request.topic);
  auto permit = need_group<Response>(caller, AclOperation::kDescribe, request.topic);
  return permit.refusal ? permit : need_topic<Response>(caller, AclOperation::kDescribe, request.topic);
}

// The letters name their targets, so the handler checks the rights for those.
Permit<kafka::RedriveDeadLettersResponse> permit(const CallerRef& caller,
                                                 kafka::RedriveDeadLettersRequest& request) {
  using Response = kafka::RedriveDeadLettersResponse;
  auto permit = need_topic<Response>(caller, AclOperation::kRead, request.topic);
  if (permit.refusal) return permit;
  return need_group<Response>(caller, AclOperation::kRead, kafka::redrive_group(request.topic));
}

}  // namespace kontiki::broker
