// Questions about the offsets of a topic's partitions. They block the command's thread.
#pragma once

#include "kafka_client/offsets.h"
#include "toolkit/client.h"

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace kontiki::toolkit {

struct OffsetRange {
  std::int64_t begin = 0;
  std::int64_t end = 0;  // after the last offset
};
using OffsetRanges = std::map<std::int32_t, OffsetRange>;  // by partition

// The offsets that each of `partitions` (empty: all) has now. It waits for elections.
Outcome<OffsetRanges> log_ranges(Session& session, const std::string& topic,
                                 const std::vector<std::int32_t>& partitions = {},
                                 kafka_client::Isolation isolation = kafka_client::Isolation::kUncommitted);
std::vector<TopicPartition> partitions_in(const std::string& topic, const std::vector<std::int32_t>& numbers);

// For a consumer of librdkafka, by its isolation.level. These wait for kReachTimeout at most.
kafka_client::Isolation isolation_of(Client& client);
enum class OffsetKind : std::uint8_t { kEarliest, kLatest };
// The offset of each of `partitions`, in their order; -1 where it could not be learnt.
std::vector<std::int64_t> query_offsets(Client& client, const std::string& topic,
                                        const std::vector<std::int32_t>& partitions, OffsetKind kind);
// The first offset of each partition whose message is not older than `timestamp_ms`;
// RD_KAFKA_OFFSET_END if all are older.
Outcome<std::vector<std::int64_t>> query_offsets_at(Client& client, const std::string& topic,
                                                    const std::vector<std::int32_t>& partitions,
                                                    std::int64_t timestamp_ms);

}  // namespace kontiki::toolkit
