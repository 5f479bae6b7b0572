// A PartitionReader and an OffsetsReader share these rules.
#pragma once

#include "broker/replicas/purgatory.h"
#include "kafka/messages/fetch.h"
#include "multiraft/replica.h"

#include <cstdint>

namespace kontiki::broker {

class ShardContext;

// ListOffsets may ask for these values instead of a time.
namespace lookup_time {

inline constexpr std::int64_t kLatest = -1;
inline constexpr std::int64_t kEarliest = -2;
inline constexpr std::int64_t kMaxTimestamp = -3;
inline constexpr std::int64_t kEarliestLocal = -4;
inline constexpr std::int64_t kLatestTiered = -5;
inline constexpr std::int64_t kEarliestPendingUpload = -6;

bool is_understood(std::int64_t timestamp, std::int16_t version);

}  // namespace lookup_time

// The error of ListOffsets from a leader that cannot answer yet.
kafka::ErrorCode not_available_in(std::int16_t version);
// kNone if the replica leads and the client's idea of its epoch is right. `replica` may be null.
kafka::ErrorCode check_epoch(const multiraft::Replica* replica, std::int32_t current_leader_epoch);
// Completes the answer to a fetch that has an error of check_epoch(), so that its client turns to the leader.
void redirect_fetch(ShardContext& shard, LogId log_id, kafka::FetchResponse::Partition& data);
// Empties the purgatory. Its fetches read again.
void wake_waiters(ShardContext& shard, Purgatory& purgatory);

}  // namespace kontiki::broker
