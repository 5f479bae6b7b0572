// Questions about the offsets of a topic's partitions. Used by the client commands on the command's thread, which they block.
#pragma once

#include "client/connection/client.h"
#include "client/connection/routes.h"
#include "client/terminal/shared.h"

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

namespace kontiki::client {

enum class OffsetKind : std::uint8_t { kEarliest, kLatest };
// The offset of each of `partitions`, in their order; -1 where it could not be learnt.
std::vector<std::int64_t> query_offsets(Client& client, const std::string& topic,
                                        const std::vector<std::int32_t>& partitions, OffsetKind kind);
// The first offset of each partition whose message is not older than `timestamp_ms`; the end if all are
// older.
Outcome<std::vector<std::int64_t>> query_offsets_at(Client& client, const std::string& topic,
                                                    const std::vector<std::int32_t>& partitions,
                                                    std::int64_t timestamp_ms);

inline constexpr std::int64_t kLatestTime = -1;  // special timestamps of ListOffsets
inline constexpr std::int64_t kEarliestTime = -2;

struct ListedOffset {
  std::int64_t offset = -1;
  kafka::ErrorCode error = kafka::ErrorCode::kLeaderNotAvailable;
};
// Sends one request to each leader that `routes` has loaded. The result has an entry for every partition.
std::map<TopicPartition, ListedOffset> list_offsets(Routes& routes,
                                                    const std::set<TopicPartition>& partitions,
                                                    std::int64_t timestamp_ms);

struct OffsetRange {
  std::int64_t begin = 0;
  std::int64_t end = 0;  // after the last offset
};
using OffsetRanges = std::map<std::int32_t, OffsetRange>;  // by partition

// The offsets that each of `partitions` (empty: all) has now. It loads the topic into `routes` and waits for elections.
Outcome<OffsetRanges> log_ranges(Routes& routes, const std::string& topic,
                                 const std::vector<std::int32_t>& partitions = {});

// Connects a client for which a log ends at its high watermark, even if a transaction is open. It creates no topics.
Outcome<std::unique_ptr<Client>> connect_inspector(const std::string& brokers);

}  // namespace kontiki::client
