// The unfinished records of a share group, as the leaders of their partitions know them. The cluster must serve Kontiki's
// own requests. Arguments outlive the Tasks.
#pragma once

#include "kafka/messages/describe_share_records.h"
#include "kafka_client/offsets.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace kontiki::kafka_client {

using ShareRecords = std::map<TopicPartition, kafka::DescribeShareRecordsResponse::Partition>;

// It asks each leader once. A partition whose leader does not answer, or refuses, has an error_code.
Task<ShareRecords> describe_share_records(Client& client, const std::string& group,
                                          const std::vector<TopicPartition>& partitions,
                                          std::int32_t ranges_max);
// The same with the choices of `request`, which names no topics.
Task<ShareRecords> describe_share_records(Client& client, const kafka::DescribeShareRecordsRequest& request,
                                          const std::vector<TopicPartition>& partitions);
// Requires: the group has begun. A record counts as unfinished until its dead letter or its result is written.
inline std::int64_t first_unfinished(const kafka::DescribeShareRecordsResponse::Partition& one) {
  const std::int64_t first =
      one.moving_offset < 0 ? one.start_offset : std::min(one.start_offset, one.moving_offset);
  return one.result_offset < 0 ? first : std::min(first, one.result_offset);
}
// The first unfinished offset of the group in those of `partitions` where it has begun. It waits for the answer of each leader.
Task<Offsets> share_starts(Client& client, const std::string& group,
                           const std::vector<TopicPartition>& partitions);

}  // namespace kontiki::kafka_client
