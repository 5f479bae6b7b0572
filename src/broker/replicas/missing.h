// Missing: what a read from a partition would give next, and only the device has. See PartitionHost::load.
#pragma once

#include "multiraft/replica.h"

namespace kontiki::broker {

struct Missing {
  storage::Piece piece;
  bool is_loading = false;  // it was on its way when it was looked for
};

}  // namespace kontiki::broker
