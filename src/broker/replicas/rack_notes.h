// RackNotes: the state of one replica for consumers that read in their own rack (docs/design/paths.md).
// Owned by its PartitionReader while such consumers come, used on its shard.
#pragma once

#include "model/ids.h"

#include <cstdint>
#include <limits>
#include <map>
#include <optional>

namespace kontiki::broker {

// The offsets, both included, at which a follower takes consumers.
struct FollowerOffer {
  Offset first{std::numeric_limits<std::int64_t>::max()};  // by default it takes none
  Offset last{0};
};

struct RackNotes {
  struct Follower {
    std::optional<FollowerOffer> offer = {};  // none before its first answer
    std::int64_t stale_us = 0;                // monotonic; from then on it is asked again
    bool is_asked = false;
  };
  bool is_used = true;  // since the last upkeep

  // Of a leader.
  std::map<NodeId, Follower> followers = {};  // bounded by the partition's replicas

  // Of a follower. Times are monotonic.
  Index commits_awaited = {};         // it has asked the leader to send the commits up to here at once
  std::int64_t ask_again_us = 0;      // after that call has failed
  std::int64_t readable_from_us = 0;  // after a read has failed
};

}  // namespace kontiki::broker
