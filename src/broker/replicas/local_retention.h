// The retention of one replica of a tiered partition. A pure function. See docs/design/storage.md.
#pragma once

#include "multiraft/state_machine.h"
#include "partition/partition.h"

#include <cstdint>

namespace kontiki::broker {

// The settings local.retention.*. A negative one sets no limit of its own.
struct LocalLimits {
  std::int64_t time_ms = -1;
  std::int64_t bytes = -1;
  friend bool operator==(const LocalLimits&, const LocalLimits&) = default;
};

// Lowers the limits to the local ones, and keeps each record that is neither deleted nor in a committed object.
// The replica's held segments end at `held_end`, which is 0 if it has none.
void keep_until_uploaded(storage::Retention& retention, LocalLimits local, const partition::Partition& state,
                         Offset held_end);

}  // namespace kontiki::broker
