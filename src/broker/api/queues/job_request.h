// The handlers of TakeJobs and SettleJobs share this code.
#pragma once

#include "base/result.h"
#include "kafka/error.h"
#include "kafka/messages/take_jobs.h"
#include "metadata/cluster.h"
#include "metadata/names.h"

#include <cstdint>
#include <optional>
#include <string>

namespace kontiki::broker {

inline Result<const metadata::Topic*, kafka::ErrorCode> topic_of_jobs(const metadata::Cluster& cluster,
                                                                      const std::string& group,
                                                                      const Uuid& id) {
  if (cluster.level() < metadata::kLevelOfQueues) return unexpected(kafka::ErrorCode::kUnsupportedVersion);
  if (group.empty()) return unexpected(kafka::ErrorCode::kInvalidGroupId);
  const metadata::Topic* topic = cluster.topic(id);
  if (topic == nullptr) return unexpected(kafka::ErrorCode::kUnknownTopicId);
  if (metadata::is_internal_topic(topic->name)) return unexpected(kafka::ErrorCode::kInvalidTopicException);
  return topic;
}

inline bool is_taker(const std::string& member) {
  return !member.empty() && member.size() <= kafka::TakeJobsRequest::kMemberBytesMax;
}

// A lock or a wait; -1 stands for the settings.
inline bool is_job_time(std::int32_t ms) {
  return ms >= -1 && ms <= kafka::TakeJobsRequest::kLockMsMax;
}
inline std::optional<std::int32_t> job_time(std::int32_t ms) {
  return ms < 0 ? std::nullopt : std::optional(ms);
}

}  // namespace kontiki::broker
