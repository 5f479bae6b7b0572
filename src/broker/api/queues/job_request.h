// The handlers of TakeJobs and SettleJobs share this code.
#pragma once

#include "base/result.h"
#include "broker/api/request.h"
#include "broker/shard/shard_context.h"
#include "kafka/error.h"
#include "kafka/messages/take_jobs.h"
#include "metadata/cluster.h"
#include "metadata/names.h"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::broker {

inline Result<const metadata::Topic*, kafka::ErrorCode> topic_of_jobs(const metadata::Cluster& cluster,
                                                                      const std::string& group,
                                                                      const Uuid& id) {
  if (group.empty()) return unexpected(kafka::ErrorCode::kInvalidGroupId);
  const metadata::Topic* topic = cluster.topic(id);
  if (topic == nullptr) return unexpected(kafka::ErrorCode::kUnknownTopicId);
  if (metadata::is_internal_topic(topic->name)) return unexpected(kafka::ErrorCode::kInvalidTopicException);
  return topic;
}

// A connection moves to the shard that has all partitions of its requests.
inline void note_work_shard(const RequestContext& context, const metadata::Topic& topic,
                            const std::vector<std::int32_t>& partitions) {
  std::optional<std::size_t> only;
  for (const std::int32_t partition : partitions) {
    if (partition < 0 || partition >= std::ssize(topic.partitions)) return;
    const std::size_t shard =
        context.shard.shard_of(topic.partitions[static_cast<std::size_t>(partition)].log_id);
    if (std::exchange(only, shard).value_or(shard) != shard) return;
  }
  if (only) context.work_shard = *only;
}

inline bool is_taker(const std::string& member) {
  return !member.empty() && member.size() <= kafka::TakeJobsRequest::kMemberBytesMax;
}

// A lock; -1 stands for the settings.
inline bool is_job_time(std::int32_t ms) {
  return ms >= -1 && ms <= kafka::TakeJobsRequest::kLockMsMax;
}
inline std::optional<std::int32_t> job_time(std::int32_t ms) {
  return ms < 0 ? std::nullopt : std::optional(ms);
}

}  // namespace kontiki::broker
