// The handlers of the requests about a job's steps and calls share this code.
#pragma once

#include "broker/api/queues/job_request.h"
#include "broker/api/queues/queue_request.h"
#include "broker/queue/steps/step_keeper.h"
#include "metadata/levels.h"

#include <fmt/format.h>

#include <optional>
#include <string>
#include <utility>

namespace kontiki::broker {

inline StepRefusal invalid_step(std::string message) {
  return {kafka::ErrorCode::kInvalidRequest, std::move(message)};
}

inline std::optional<StepRefusal> refusal_of_queue(const metadata::Cluster& cluster, const std::string& name,
                                                   bool changes) {
  if (cluster.level() < metadata::kLevelOfSteps)
    return StepRefusal{
        kafka::ErrorCode::kUnsupportedVersion,
        fmt::format("steps need feature level {}: upgrade all brokers", metadata::kLevelOfSteps)};
  const metadata::Topic* topic = cluster.topic(name);
  if (topic == nullptr) return StepRefusal{kafka::ErrorCode::kUnknownTopicOrPartition};
  if (!metadata::is_queue(topic->configs))
    return StepRefusal{kafka::ErrorCode::kInvalidTopicException,
                       fmt::format("'{}' is no queue, and only the jobs of a queue have steps", name)};
  if (changes && topic->is_copy())
    return StepRefusal{kafka::ErrorCode::kPolicyViolation, metadata::copy_refusal(name)};
  return std::nullopt;
}

inline bool is_job_offset(std::int64_t offset) {
  return offset >= 0 && offset <= share::kOffsetMax.value;
}

template <class Request, class Response, class Serve>
void serve_steps(const RequestContext& context, std::optional<StepRefusal> refusal, Request request,
                 Respond<Response> respond, Serve serve) {
  if (refusal) {
    context.shard.count_error(refusal->error);
    return respond({refusal->error, std::move(refusal->message)});
  }
  note_work_shard(context, *context.shard.cluster().topic(request.topic), {request.partition});
  serve_at_partition(context.shard, std::move(request), std::move(respond), serve);
}

}  // namespace kontiki::broker
