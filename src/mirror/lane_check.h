// Checks that the source's log still has what the copy has. A Feed does this before it fetches for a lane, and so after each
// new leader at the source.
#pragma once

#include "kafka/messages/offset_for_leader_epoch.h"
#include "mirror/lane.h"

#include <cstdint>
#include <vector>

namespace kontiki::mirror {

struct LaneVerdict {
  enum class Kind : std::uint8_t {
    kFollows,
    kOvertaken,    // the source starts at `offset`, beyond the copy's end
    kCutBack,      // the two logs agree up to `offset` at most
    kOlderLeader,  // the leader does not know the copy's last epoch: it was replaced, or its data is old
    kUnknown,      // because of `error`
  };
  Kind kind = Kind::kFollows;
  std::int64_t offset = -1;
  ErrorCode error = ErrorCode::kNone;
  friend bool operator==(const LaneVerdict&, const LaneVerdict&) = default;
};

// The end of a copy without records comes from the source's start, and has no epoch.
inline bool has_epoch_to_check(const Lane& lane) {
  return lane.epoch >= 0 && lane.end > lane.start;
}
// Pure. `answer` is about the lane's epoch.
LaneVerdict judge_epoch(const Lane& lane, const kafka::OffsetForLeaderEpochResponse::Partition& answer);
// Pure. The leader that has refused the lane's offset has this range.
LaneVerdict judge_range(const Lane& lane, std::int64_t source_start, std::int64_t source_end);

// One verdict for each lane. It also sets their `source_gaps`. `link` goes to their leader.
Task<std::vector<LaneVerdict>> check_lanes(kafka_client::Link& link, const std::vector<LaneTurn>& lanes);

}  // namespace kontiki::mirror
