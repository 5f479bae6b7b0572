// when_led: waits until some partitions have leaders that clients can be told, so that the next request for a
// new topic works at the first try. Runs on the shard, for one request.
#pragma once

#include "env/executor.h"
#include "model/ids.h"

#include <cstdint>
#include <vector>

namespace kontiki::broker {

class ShardContext;

// Longer is not worth waiting: a partition without a majority has no leader, and the client finds out.
inline constexpr std::int64_t kLeaderWaitUsMax = 3'000'000;

// A leader that has just been elected knows its log a moment later. Clients that are told to ask again rest
// first, librdkafka for half a second, so their broker asks in their place: after so long, for so long at
// most.
inline constexpr std::int64_t kNewLeaderAskAgainUs = 5'000;
inline constexpr std::int64_t kNewLeaderWaitUsMax = 1'000'000;

// `done` runs on the shard, at once or later: when every group has a leader, or after `timeout_us`.
void when_led(ShardContext& shard, std::vector<LogId> log_ids, std::int64_t timeout_us, env::Task done);

}  // namespace kontiki::broker
