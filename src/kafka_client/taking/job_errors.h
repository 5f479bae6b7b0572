// The errors of TakeJobs and SettleJobs, as Problems.
#pragma once

#include "kafka/messages/take_jobs.h"
#include "kafka_client/client.h"
#include "kafka_client/imports.h"
#include "kafka_client/taking/receipt.h"

#include <string_view>

namespace kontiki::kafka_client {

inline constexpr std::string_view kSettleAction = "settle the job";

// A broker that refuses the version has yet to apply the feature level that the cluster has. That passes.
inline kafka::ErrorCode with_level_awaited(kafka::ErrorCode error) {
  return error == kafka::ErrorCode::kUnsupportedVersion ? kafka::ErrorCode::kLeaderNotAvailable : error;
}

inline Outcome<> check_jobs(const Client& client, const QueueName& queue, kafka::ErrorCode error,
                            std::string_view action) {
  if (error == kafka::ErrorCode::kUnknownSubscriptionId)
    return refuse(Code::kNoGroup,
                  "The subscription '" + queue.group +
                      "' was deleted. Only its ensure() or its PUT request creates it again.");
  return client.check_needing(with_level_awaited(error), action,
                              Need(AclOperation::kRead, queue.topic, queue.group));
}

// POLICY_VIOLATION: the group may lock no more jobs in a partition.
inline Outcome<> check_take(const Client& client, const QueueName& queue, kafka::ErrorCode error,
                            std::string_view action) {
  if (error != kafka::ErrorCode::kPolicyViolation) return check_jobs(client, queue, error, action);
  Outcome<> refused =
      check(error, action, "too many jobs are locked or unfinished; settle some, or add partitions");
  refused.error().code = Code::kTooMany;
  return refused;
}

// The error of the request, or of its first partition that has one.
inline kafka::ErrorCode first_error(const kafka::TakeJobsResponse& response) {
  kafka::ErrorCode error = response.error_code;
  for (const auto& partition : response.partitions)
    if (error == kafka::ErrorCode::kNone) error = partition.error_code;
  return error;
}

}  // namespace kontiki::kafka_client
