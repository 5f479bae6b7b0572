// A request waits for the dead letters and results that were due to move when it came. Later ones do not hold it up.
// Everything runs on the partition's shard.
#pragma once

#include "model/ids.h"

#include <cstdint>
#include <functional>
#include <string>

namespace kontiki::broker {

class ShardContext;

struct AwaitedMoves {
  LogId partition;
  std::string group;
  bool has_results = false;
  // It is monotonic.
  std::int64_t deadline_us = 0;
};

// `done` runs once, perhaps before this returns. It gets false if this broker does not lead, or at the deadline.
void await_earlier_moves(ShardContext& shard, AwaitedMoves moves,
                         std::move_only_function<void(bool have_arrived)> done);

}  // namespace kontiki::broker
