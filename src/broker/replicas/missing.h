// Missing: the next piece of a partition that a read needs and that is not in memory. See
// PartitionHost::load.
#pragma once

#include "multiraft/replica.h"

namespace kontiki::broker {

struct Missing {
  storage::Piece piece;
  bool is_loading = false;  // it was on its way when it was looked for
};

}  // namespace kontiki::broker
