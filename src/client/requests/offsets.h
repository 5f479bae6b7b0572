// Questions about the offsets of a topic's partitions. Used by the client commands on the command's thread, which they block.
#pragma once

#include "client/connection/client.h"
#include "client/connection/offsets.h"
#include "client/connection/routes.h"
#include "client/terminal/shared.h"

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

namespace kontiki::client {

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

// The offsets that each of `partitions` (empty: all) has now. It loads the topic into `routes` and waits for elections.
Outcome<OffsetRanges> log_ranges(Routes& routes, const std::string& topic,
                                 const std::vector<std::int32_t>& partitions = {});

// Connects a client for which a log ends at its high watermark, even if a transaction is open. It creates no topics.
Outcome<std::unique_ptr<Client>> connect_inspector(const std::string& brokers);

}  // namespace kontiki::client
