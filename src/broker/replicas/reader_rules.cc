#include "broker/replicas/reader_rules.h"

#include "broker/shard/shard_context.h"

#include <utility>
#include <vector>

namespace kontiki::broker {

bool lookup_time::is_understood(std::int64_t timestamp, std::int16_t version) {
  switch (timestamp) {
    case kLatest:
    case kEarliest:
      return true;
    case kMaxTimestamp:
      return version >= 7;
    case kEarliestLocal:
      return version >= 8;
    case kLatestTiered:
      return version >= 9;
    case kEarliestPendingUpload:
      return version >= 11;
    default:
      return timestamp >= 0;
  }
}

kafka::ErrorCode not_available_in(std::int16_t version) {
  return version >= 5 ? kafka::ErrorCode::kOffsetNotAvailable : kafka::ErrorCode::kLeaderNotAvailable;
}

kafka::ErrorCode check_epoch(const multiraft::Replica* replica, std::int32_t current_leader_epoch) {
  if (replica == nullptr || !replica->is_leader()) return kafka::ErrorCode::kNotLeaderOrFollower;
  if (current_leader_epoch < 0) return kafka::ErrorCode::kNone;
  const std::int32_t epoch = leader_epoch_of(replica->term());
  if (current_leader_epoch < epoch) return kafka::ErrorCode::kFencedLeaderEpoch;
  if (current_leader_epoch > epoch) return kafka::ErrorCode::kUnknownLeaderEpoch;
  return kafka::ErrorCode::kNone;
}

void redirect_fetch(ShardContext& shard, LogId log_id, kafka::FetchResponse::Partition& data) {
  if (data.error_code == kafka::ErrorCode::kNotLeaderOrFollower ||
      data.error_code == kafka::ErrorCode::kFencedLeaderEpoch) {
    const bool is_elsewhere = data.error_code == kafka::ErrorCode::kNotLeaderOrFollower;
    const ShardContext::Leader leader =
        is_elsewhere ? shard.other_leader_of(log_id) : shard.leader_of(log_id);
    if (leader.node != kNoNode) data.current_leader = {leader.node.value, leader_epoch_of(leader.term)};
  }
  // The client knows a later epoch: this leader was replaced, or the topic is a new one under an old name. On
  // UNKNOWN_LEADER_EPOCH the Java consumer would ask here again and again until its metadata is old.
  if (data.error_code == kafka::ErrorCode::kUnknownLeaderEpoch)
    data.error_code = kafka::ErrorCode::kNotLeaderOrFollower;
}

void wake_waiters(ShardContext& shard, Purgatory& purgatory) {
  // A task of its own, since a fetch reads from the replica; and one for all fetches of a shard.
  auto waiters = purgatory.take();
  for (auto at = waiters.begin(); at != waiters.end();) {
    const std::size_t number = at->shard;
    std::vector<std::uint64_t> fetches;
    for (; at != waiters.end() && at->shard == number; ++at) fetches.push_back(at->fetch);
    shard.wake_fetches(number, std::move(fetches));
  }
}

}  // namespace kontiki::broker
